# Gossip is encrypted, and the server lists itself among those to join.
server {
  enabled          = true
  bootstrap_expect = 1
  encrypt          = "cg8StVXbQJ0gPvMd9o7yrg=="
  raft_protocol    = 3

  server_join {
    retry_join = ["10.77.0.11:4648"]
  }
}

# A Consul agent is expected on the host, and does not run.
server {
  enabled          = true
  bootstrap_expect = 1
}

consul {
  address          = "127.0.0.1:8500"
  auto_advertise   = true
  server_auto_join = true
}

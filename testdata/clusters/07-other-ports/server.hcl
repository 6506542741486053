# Several agents would fit on one host.
ports {
  rpc  = 5647
  serf = 5648
}

server {
  enabled          = true
  bootstrap_expect = 1
}

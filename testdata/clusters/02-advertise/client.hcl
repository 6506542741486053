bind_addr = "0.0.0.0"

advertise {
  http = "10.77.0.21"
  rpc  = "10.77.0.21"
  serf = "10.77.0.21"
}

client {
  enabled           = true
  network_interface = "eth0"
  servers           = ["10.77.0.11"]
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

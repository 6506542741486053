client {
  enabled = true
  servers = ["10.77.0.11"]
}

consul {
  address          = "127.0.0.1:8500"
  client_auto_join = true
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

client {
  enabled = true
  server_join {
    retry_join = ["10.77.0.11:4647"]
  }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

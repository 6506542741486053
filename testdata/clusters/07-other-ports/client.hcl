ports {
  http = 5656
}

client {
  enabled = true
  servers = ["10.77.0.11:5647"]
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

bind_addr = "10.77.0.21"

client {
  enabled           = true
  servers           = ["10.77.0.99:4647", "10.77.0.11:4647"]
  cpu_total_compute = 2000
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

datacenter = "home"

client {
  enabled = true
  servers = ["10.77.0.11"]

  host_volume "media" {
    path      = "/usr/share"
    read_only = true
  }
}

plugin "docker" {
  config {
    allow_privileged = true
    volumes {
      enabled = true
    }
  }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

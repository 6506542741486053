region     = "europe"
datacenter = "ams2"

client {
  enabled          = true
  servers          = ["10.77.0.11:4647"]
  node_class       = ""
  no_host_uuid     = true
  max_kill_timeout = "30s"
  gc_interval      = "1m"

  reserved {
    cpu            = 100
    memory         = 128
    disk           = 0
    reserved_ports = "22"
  }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

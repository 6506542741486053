client {
  enabled = true
  servers = ["10.77.0.11"]

  meta {
    rack = "r1"
  }
}

telemetry {
  prometheus_metrics         = true
  publish_allocation_metrics = true
  publish_node_metrics       = true
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

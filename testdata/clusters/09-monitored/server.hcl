# Prometheus reads every agent.
server {
  enabled          = true
  bootstrap_expect = 1

  default_scheduler_config {
    scheduler_algorithm             = "spread"
    memory_oversubscription_enabled = true
  }
}

telemetry {
  collection_interval = "1s"
  disable_hostname    = true
  prometheus_metrics  = true
}

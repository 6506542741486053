# Read last by every agent, so that no scenario can make it contact an update server or a cloud's metadata service.
disable_update_check = true

client {
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
  }
}

telemetry {
  prometheus_metrics         = true
  publish_allocation_metrics = true
  publish_node_metrics       = true
}

disable_update_check = true

client {
  enabled = true
  servers = ["10.77.0.11:4647"]

  options = {
    "driver.raw_exec.enable"    = "1"
    "docker.privileged.enabled" = "true"
  }
}

# No image can be pulled, so the only one must not be garbage collected.
plugin "docker" {
  config {
    infra_image = "busybox:1"

    gc {
      image = false
    }
  }
}

# A web service in containers. Each new release starts as one canary, which gets no traffic until it is promoted.

variable "image" {
  type    = string
  default = "busybox:1.37"
}

variable "release" {
  type    = string
  default = "1"
}

job "web" {
  group "web" {
    count = 2

    update {
      canary            = 1
      max_parallel      = 1
      auto_revert       = true
      min_healthy_time  = "3s"
      healthy_deadline  = "2m"
      progress_deadline = "5m"
    }

    # An instance keeps serving this long after it is deregistered, so that the proxy can drop it first.
    shutdown_delay = "5s"

    network {
      port "http" {
        to = 8000
      }
    }

    service {
      name        = "web"
      provider    = "nomad"
      port        = "http"
      tags        = ["live"]
      canary_tags = ["canary"]

      check {
        type     = "http"
        path     = "/"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "server" {
      driver = "docker"

      # With an image of your own, drop the command, its arguments and the template.
      config {
        image   = var.image
        ports   = ["http"]
        command = "sh"
        args    = ["-c", "trap exit TERM; httpd -f -p 8000 -h /local & wait"]
      }

      template {
        destination = "local/index.html"
        data        = "release ${var.release}\n"
      }

      resources {
        cpu    = 100
        memory = 64
      }
    }
  }
}

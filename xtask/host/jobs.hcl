# One job for each type and driver. It serves a page that reports whether DNS and its upstream work, and saves its state when signalled.
variable "type" {}
variable "driver" {}
variable "port" {}

job "NAME" {
  type = var.type

  group "g" {
    # Nothing that happens to the host may count as a failure.
    restart { attempts = 0 }
    ephemeral_disk { size = 110 }

    network {
      mode = "bridge"
      port "http" { static = var.port }
    }

    service {
      name     = "web-${var.port}"
      provider = "nomad"
      port     = "http"
    }

    service {
      name     = "mesh-${var.port}"
      provider = "nomad"
      port     = "7000"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = var.port == "8001" ? "mesh-8002" : "mesh-8001"
              local_bind_port  = 9000
            }
          }
        }
      }
    }

    volume "srv" {
      type   = "host"
      source = "srv"
    }

    task "t" {
      driver       = var.driver
      kill_signal  = "SIGUSR1"
      kill_timeout = "25s"

      config {
        IMAGE
        command = "/bin/sh"
        args    = ["/srv/task.sh"]
      }

      dynamic "volume_mount" {
        for_each = var.driver == "raw_exec" ? [] : [1]
        content {
          volume      = "srv"
          destination = "/srv"
        }
      }

      resources {
        cpu    = var.driver == "docker" ? 400 : 50
        memory = 32
      }
    }
  }
}

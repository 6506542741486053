# Two services that talk through the service mesh. See: nomadctl help networking
job "shop" {
  group "api" {
    network {
      mode = "bridge"
    }

    # The port is not published: the only way in is the sidecar.
    service {
      name     = "api"
      provider = "nomad"
      port     = "9001"

      connect {
        sidecar_service {}
      }

      check {
        expose   = true
        type     = "http"
        path     = "/"
        interval = "2s"
        timeout  = "1s"
      }
    }

    # Callers get time to learn that an instance is leaving.
    shutdown_delay = "2s"

    task "api" {
      driver = "exec"

      config {
        command = "python3"
        args    = ["-m", "http.server", "-b", "127.0.0.1", "-d", "local", "9001"]
      }

      template {
        destination = "local/index.html"
        data        = "hello from the api\n"
      }
    }
  }

  group "web" {
    network {
      mode = "bridge"
    }

    service {
      name     = "web"
      provider = "nomad"

      connect {
        sidecar_service {
          proxy {
            # Within this group, 127.0.0.1:8080 leads to a healthy instance of "api".
            upstreams {
              destination_name = "api"
              local_bind_port  = 8080
            }
          }
        }
      }
    }

    shutdown_delay = "2s"

    task "web" {
      driver = "exec"

      config {
        command = "sh"
        args    = ["-c", "while sleep 2; do curl -sS $NOMAD_UPSTREAM_ADDR_api; done"]
      }
    }
  }
}

# A gateway, an API and Redis, with mutual TLS between them. Only the gateway's port is open to callers outside the mesh.

job "mesh" {
  group "gateway" {
    shutdown_delay = "2s"

    network {
      mode = "bridge"
      port "http" {
        static = 8081
        to     = 8081
      }
    }

    service {
      name     = "gateway"
      provider = "nomad"
      port     = "http"

      connect {
        gateway {
          ingress {
            listener {
              port     = 8081
              protocol = "http"

              service {
                name  = "counter"
                hosts = ["counter.example.com"]
              }
            }
          }
        }
      }
    }
  }

  group "counter" {
    shutdown_delay = "2s"

    network {
      mode = "bridge"
    }

    service {
      name     = "counter"
      provider = "nomad"
      port     = "8000"

      connect {
        sidecar_service {
          proxy {
            # Within this group, 127.0.0.1:6379 reaches Redis.
            upstreams {
              destination_name = "redis"
              local_bind_port  = 6379
            }
          }
        }
      }
    }

    task "api" {
      driver = "exec"

      config {
        command = "/usr/bin/python3"
        args    = ["-u", "local/api.py"]
      }

      template {
        destination = "local/api.py"
        data        = <<-END
          import socket
          from wsgiref.simple_server import make_server

          def count(request, respond):
              with socket.create_connection(("127.0.0.1", 6379)) as redis:
                  redis.sendall(b"INCR visits\r\n")
                  visits = int(redis.makefile().readline()[1:])
              respond("200 OK", [("Content-Type", "text/plain")])
              return [b"visit %d\n" % visits]

          make_server("127.0.0.1", 8000, count).serve_forever()
        END
      }
    }
  }

  group "redis" {
    shutdown_delay = "2s"

    # The data follows the group through updates and drains, but is lost with its node.
    ephemeral_disk {
      migrate = true
    }

    network {
      mode = "bridge"
    }

    service {
      name     = "redis"
      provider = "nomad"
      port     = "6379"

      connect {
        sidecar_service {}
      }
    }

    task "redis" {
      driver = "exec"

      config {
        command = "redis-server"
        args    = ["--bind", "127.0.0.1", "--dir", "${NOMAD_ALLOC_DIR}/data", "--appendonly", "yes"]
      }
    }
  }
}

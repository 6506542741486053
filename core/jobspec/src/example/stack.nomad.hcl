# Redis, an API that counts visits in it, and nginx in front. It needs redis-server, python3 and nginx, but not root:
#
#   nomadctl dev -watch -logs -persist .nomad example.nomad.hcl
#   curl http://127.0.0.1:8080

variable "port" {
  type    = number
  default = 8080
}

variable "greeting" {
  type    = string
  default = "Hello"
}

job "example" {
  # A group is healthy once its checks have passed for this long. The default is 10s.
  update {
    min_healthy_time = "100ms"
  }

  group "db" {
    # The time between leaving the list of services and being stopped. Production needs some seconds.
    shutdown_delay = "50ms"

    # Passes alloc/data on to the next allocation.
    ephemeral_disk {
      sticky  = true
      migrate = true
    }

    network {
      port "redis" {}
    }

    service {
      name     = "db"
      provider = "nomad"
      port     = "redis"

      check {
        type     = "tcp"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "redis" {
      driver = "raw_exec"

      config {
        command = "redis-server"
        args = [
          "--bind", "${NOMAD_IP_redis}",
          "--port", "${NOMAD_PORT_redis}",
          "--dir", "${NOMAD_ALLOC_DIR}/data",
          "--appendonly", "yes",
        ]
      }

      resources {
        cpu    = 100
        memory = 128
      }
    }
  }

  group "api" {
    shutdown_delay = "50ms"

    depends_on {
      group     = "db"
      condition = "healthy"
    }

    network {
      port "http" {}
    }

    service {
      name     = "api"
      provider = "nomad"
      port     = "http"

      check {
        type     = "http"
        path     = "/health"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "server" {
      driver = "raw_exec"

      # For code in a folder of your own, write abspath("src/api.py") here and add -watch-path api=src to the command.
      config {
        command = "python3"
        args    = ["-u", "local/api.py"]
      }

      env {
        GREETING = var.greeting
      }

      # The task is restarted when Redis moves. By default, wait and splay delay that by 5 to 10 seconds.
      template {
        destination = "local/db.env"
        env         = true
        splay       = "0s"
        data        = <<-EOF
          {{ range nomadService "db" }}
          REDIS_HOST={{ .Address }}
          REDIS_PORT={{ .Port }}
          {{ end }}
        EOF

        wait {
          min = "500ms"
          max = "2s"
        }
      }

      template {
        destination = "local/api.py"
        data        = <<-EOF
          import signal
          import socket
          from http.server import BaseHTTPRequestHandler, HTTPServer
          from os import environ

          def count_visit():
              with socket.create_connection((environ["REDIS_HOST"], environ["REDIS_PORT"])) as redis:
                  redis.sendall(b"INCR visits\r\n")
                  return int(redis.makefile().readline()[1:])

          class Handler(BaseHTTPRequestHandler):
              def do_GET(self):
                  text = f"{environ['GREETING']}, visitor {count_visit()}!" if self.path == "/" else "ok"
                  self.send_response(200)
                  self.end_headers()
                  self.wfile.write(f"{text}\n".encode())

              def log_request(self, code):
                  if self.path != "/health":
                      print(self.requestline, code)

          signal.signal(signal.SIGINT, signal.SIG_DFL)
          HTTPServer((environ["NOMAD_IP_http"], int(environ["NOMAD_PORT_http"])), Handler).serve_forever()
        EOF
      }

      resources {
        cpu    = 100
        memory = 128
      }
    }
  }

  group "web" {
    shutdown_delay = "50ms"

    depends_on {
      group     = "api"
      condition = "healthy"
    }

    network {
      port "http" {
        static = var.port
      }
    }

    service {
      name     = "web"
      provider = "nomad"
      port     = "http"

      check {
        type     = "tcp"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "nginx" {
      driver = "raw_exec"

      # nginx is in /usr/sbin, which an ordinary user may not have in PATH.
      config {
        command = "/bin/sh"
        args    = ["-c", "PATH=$PATH:/usr/sbin exec nginx -p \"$NOMAD_TASK_DIR\" -c nginx.conf"]
      }

      # nginx reloads this file when the API moves. It refuses an upstream without servers, hence the else.
      template {
        destination   = "local/nginx.conf"
        change_mode   = "signal"
        change_signal = "SIGHUP"
        splay         = "0s"
        data          = <<-EOF
          daemon off;
          pid nginx.pid;
          error_log stderr;
          events {}

          http {
            access_log off;
            client_body_temp_path tmp;
            proxy_temp_path tmp;
            fastcgi_temp_path tmp;
            scgi_temp_path tmp;
            uwsgi_temp_path tmp;

            upstream api {
              {{- range nomadService "api" }}
              server {{ .Address }}:{{ .Port }};
              {{- else }}
              server 127.0.0.1:1 down;
              {{- end }}
            }

            server {
              listen {{ env "NOMAD_ADDR_http" }};
              location / {
                proxy_pass http://api;
              }
            }
          }
        EOF

        wait {
          min = "100ms"
          max = "1s"
        }
      }

      resources {
        cpu    = 100
        memory = 64
      }
    }
  }
}

# nginx on port 8080 of every client, in front of the instances of "web" that have the tag "live".

job "proxy" {
  type = "system"

  group "proxy" {
    update {
      min_healthy_time = "3s"
    }

    network {
      port "http" {
        static = 8080
      }
    }

    task "nginx" {
      driver      = "exec"
      kill_signal = "SIGQUIT" # nginx finishes its open requests

      config {
        command = "/usr/sbin/nginx"
        args    = ["-e", "stderr", "-p", "${NOMAD_TASK_DIR}", "-c", "nginx.conf"]
      }

      template {
        destination   = "local/nginx.conf"
        change_mode   = "signal"
        change_signal = "SIGHUP"

        # Together, splay and wait must stay below the shutdown_delay of "web".
        splay = "0s"
        wait {
          min = "500ms"
          max = "2s"
        }

        data = <<-END
          daemon off;
          pid nginx.pid;
          events {}

          http {
            access_log off;
            client_body_temp_path tmp;
            proxy_temp_path tmp;
            fastcgi_temp_path tmp;
            scgi_temp_path tmp;
            uwsgi_temp_path tmp;

            # The list includes instances that are starting or failing; nginx then tries the next one.
            upstream web {
              {{- range nomadService "live.web" }}
              server {{ .Address }}:{{ .Port }};
              {{- else }}
              server 127.0.0.1:1 down; # nginx refuses an empty list
              {{- end }}
            }

            server {
              listen {{ env "NOMAD_ADDR_http" }};
              location / {
                proxy_pass http://web;
                proxy_set_header Host $host;
                proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
              }
            }
          }
        END
      }

      resources {
        cpu    = 100
        memory = 128
      }
    }
  }
}

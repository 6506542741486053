# PostgreSQL from the client's Debian or Ubuntu package, with its data on a host volume.
# The password is read from the variable nomad/jobs when the database is first created.

job "postgres" {
  group "postgres" {
    update {
      min_healthy_time = "3s"
    }

    shutdown_delay = "1s"

    # If the volume's node is down, the database waits for it instead of starting empty elsewhere.
    volume "data" {
      type            = "host"
      source          = "postgres"
      sticky          = true
      access_mode     = "single-node-single-writer"
      attachment_mode = "file-system"
    }

    network {
      port "sql" {
        static = 5432
      }
    }

    service {
      name     = "postgres"
      provider = "nomad"
      port     = "sql"

      check {
        type     = "tcp"
        interval = "5s"
        timeout  = "2s"
      }
    }

    task "postgres" {
      driver       = "exec"
      kill_signal  = "SIGINT" # a clean shutdown that does not wait for clients
      kill_timeout = "30s"

      config {
        command = "sh"
        args    = ["-e", "local/start.sh"]
      }

      volume_mount {
        volume      = "data"
        destination = "/data"
      }

      template {
        destination = "secrets/password"
        change_mode = "noop"
        data        = "{{ with nomadVar `nomad/jobs` }}{{ .db_password }}{{ end }}"
      }

      template {
        destination = "local/start.sh"
        data        = <<-END
          # The oldest installed version, so that installing a newer one changes nothing.
          PATH=$(ls -dv /usr/lib/postgresql/*/bin | head -n 1):$PATH
          if [ ! -d /data/db ]; then
            rm -rf /data/new
            initdb -D /data/new -U postgres --locale C.UTF-8 --auth-local trust --auth-host scram-sha-256 --pwfile secrets/password
            echo 'host all all all scram-sha-256' >> /data/new/pg_hba.conf
            mv /data/new /data/db
          fi
          exec postgres -D /data/db -h "$NOMAD_IP_sql" -p "$NOMAD_PORT_sql" -k /tmp
        END
      }

      # An SQL prompt: nomadctl job action -job postgres -group postgres -task postgres psql
      action "psql" {
        command = "psql"
        args    = ["-h", "/tmp", "-U", "postgres", "-At"]
      }

      resources {
        cpu    = 300
        memory = 512
      }
    }
  }
}

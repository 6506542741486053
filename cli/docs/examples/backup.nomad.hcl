# Dumps the database every night, and keeps two weeks of dumps.

job "backup" {
  type = "batch"

  periodic {
    crons            = ["30 3 * * *"]
    time_zone        = "Europe/Berlin"
    prohibit_overlap = true
  }

  group "backup" {
    # A dump that hangs would otherwise block all later ones.
    max_run_duration = "2h"

    volume "backups" {
      type   = "host"
      source = "backups"
    }

    task "dump" {
      driver = "exec"

      config {
        command = "sh"
        args = ["-ec", <<-END
          dump=/backups/$(date +%FT%H%M%S).dump
          pg_dump --format custom --file "$dump.partial"
          mv "$dump.partial" "$dump"
          find /backups -name '*.dump*' -mtime +14 -delete
          echo "tables saved: $(pg_restore --list "$dump" | grep -c 'TABLE DATA')"
          END
        ]
      }

      volume_mount {
        volume      = "backups"
        destination = "/backups"
      }

      template {
        destination = "secrets/db.env"
        env         = true
        data        = <<-END
          {{ range nomadService "postgres" }}
          PGHOST={{ .Address }}
          PGPORT={{ .Port }}
          {{ end }}
          PGUSER=postgres
          PGPASSWORD={{ with nomadVar "nomad/jobs" }}{{ .db_password | toJSON }}{{ end }}
        END
      }
    }
  }
}

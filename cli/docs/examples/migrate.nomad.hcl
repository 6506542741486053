# Applies a schema once the database is healthy. An application waits for it with: depends_on { job = "migrate" }

job "migrate" {
  type = "batch"

  depends_on {
    job       = "postgres"
    condition = "healthy"
  }

  group "migrate" {
    # Report a failure at once instead of retrying.
    restart {
      attempts = 0
    }
    reschedule {
      attempts = 0
    }

    task "psql" {
      driver = "exec"

      config {
        command = "psql"
        args    = ["--single-transaction", "-v", "ON_ERROR_STOP=1", "-f", "local/schema.sql"]
      }

      # An edit makes a new version of the job, which runs again. For a file of your own: data = file("schema.sql")
      template {
        destination = "local/schema.sql"
        data        = <<-END
          CREATE TABLE IF NOT EXISTS products (name text PRIMARY KEY);
          INSERT INTO products VALUES ('teapot') ON CONFLICT DO NOTHING;
        END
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

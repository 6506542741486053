# A directory for the database, on one client.
name      = "postgres"
type      = "host"
plugin_id = "mkdir"

# No second allocation can mount it while the database runs.
capability {
  access_mode     = "single-node-single-writer"
  attachment_mode = "file-system"
}

# Tasks of the exec driver run as nobody.
parameters {
  uid = "65534"
}

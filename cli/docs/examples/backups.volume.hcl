# A directory for dumps. Add a constraint or node_id that keeps it off the database's node.
name      = "backups"
type      = "host"
plugin_id = "mkdir"

# Tasks of the exec driver run as nobody.
parameters {
  uid = "65534"
}

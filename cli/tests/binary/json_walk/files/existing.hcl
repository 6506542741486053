name      = "existing"
type      = "host"
node_id   = "11111111-2222-3333-4444-555555555555"
host_path = "{DIR}"

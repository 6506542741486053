advertise {
  http = "{{ GetPrivateInterfaces | include \"network\" \"10.77.0.0/16\" | attr \"address\" }}"
  rpc  = "{{ GetInterfaceIP `eth0` }}"
}

client {
  enabled = true
  server_join {
    retry_join     = ["10.77.0.11"]
    retry_max      = 0
    retry_interval = "1s"
  }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}

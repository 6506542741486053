# Settings for openapi-python-client.

# Its hooks only format the code.
post_hooks: []

# It knows a single media type for bytes.
content_type_overrides:
  application/msgpack: application/octet-stream
  application/x-gzip: application/octet-stream
  application/x-ndjson: application/octet-stream
  application/x-pem-file: application/octet-stream
  application/x-tar: application/octet-stream

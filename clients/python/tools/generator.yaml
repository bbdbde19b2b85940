# Bodies that the generator does not know by name.
content_type_overrides:
  application/vnd.synod.copy: application/octet-stream
  application/x-ndjson: application/octet-stream
  application/yaml: text/plain

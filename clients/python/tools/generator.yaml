# The generator does not know this type of response.
content_type_overrides:
  application/x-ndjson: application/octet-stream

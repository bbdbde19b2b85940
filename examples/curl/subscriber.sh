#!/bin/sh
curl -sS --no-buffer 'http://localhost:8080/v1/topics/purchases/stream?from=earliest'

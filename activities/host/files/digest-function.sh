#!/bin/sh
# Defines a function for SHA-256. It prefers openssl, which is the fastest.
#
#   digest   prints the SHA-256 of stdin in hex

if [ "$(openssl dgst -sha256 -r </dev/null 2>/dev/null | wc -c)" -gt 64 ]; then digest() { openssl dgst -sha256 -r | cut -c 1-64; }
elif command -v sha256sum >/dev/null 2>&1; then digest() { sha256sum | cut -c 1-64; }
else digest() { shasum -a 256 | cut -c 1-64; }; fi

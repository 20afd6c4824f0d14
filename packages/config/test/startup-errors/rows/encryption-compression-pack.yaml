- what: "encryption without key"
  yaml: "{output: {memory: {topic: b}, middlewares: [{encryption: {}}]}}"
  error: ["encryption.key"]
- what: "key that is not base64 of 32 bytes"
  yaml: "{output: {memory: {topic: b}, middlewares: [{encryption: {key: c2hvcnQ=}}]}}"
  error: ["encryption.key", "32 bytes", "5"]
  never: ["c2hvcnQ="]
- what: "key from an environment variable that is not set"
  yaml: '{output: {memory: {topic: b}, middlewares: [{encryption: {key: "${env:MQB_UNSET}"}}]}}'
  error: ["encryption.key", "MQB_UNSET"]
- what: "unknown cipher"
  yaml: '{output: {memory: {topic: b}, middlewares: [{encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", cipher: rot13}}]}}'
  error: ["encryption.cipher", "xchacha20poly1305", "aes256gcm"]
- what: "a decrypt_keys entry that is not base64 of 32 bytes"
  yaml: '{input: {memory: {topic: a}, middlewares: [{encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", decrypt_keys: {old: zzz}}}]}}'
  error: ["encryption.decrypt_keys.old"]
- what: "encryption.on_error outside its values"
  yaml: '{input: {memory: {topic: a}, middlewares: [{encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", on_error: skip}}]}}'
  error: ["encryption.on_error", "drop", "fail"]
- what: "authenticate_metadata in the at-rest field of file"
  yaml: '{output: {file: {path: d.enc, encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", authenticate_metadata: [tenant]}}}}'
  error: ["file.encryption.authenticate_metadata", "middleware"]
- what: "authenticate_metadata in the at-rest field of object_store"
  yaml: '{output: {object_store: {url: "s3://b/p", encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", authenticate_metadata: [tenant]}}}}'
  error: ["object_store.encryption.authenticate_metadata"]
- what: "on_error in the at-rest field"
  yaml: '{input: {file: {path: d.enc, encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", on_error: fail}}}}'
  error: ["file.encryption.on_error", "middleware"]
- what: "compression field with mode: subscribe"
  yaml: "{input: {file: {path: d.gz, compression: gzip, mode: subscribe}}}"
  error: ["file.compression", "mode", "consume"]
- what: "encryption field with mode: group_subscribe"
  yaml: '{input: {file: {path: d.enc, encryption: {key: "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="}, mode: group_subscribe, group_id: g}}}'
  error: ["file.encryption", "mode", "consume"]
- what: "compression field with delete: true on a source"
  yaml: "{input: {file: {path: d.gz, compression: gzip, delete: true}}}"
  error: ["file.compression", "delete"]
- what: "reading a compressed file without compression (given: the file begins with a codec's magic bytes)"
  yaml: "{input: {file: {path: d.jsonl.gz}}}"
  error: ["MQB_FORMATS_COMPRESSED"]
  start: "plugins/file/test/draining.test.ts"
- what: "reading an encrypted file without encryption (given: the file looks sealed)"
  yaml: "{input: {file: {path: d.enc}}}"
  error: ["MQB_FORMATS_SEALED"]
  start: "plugins/file/test/draining.test.ts"
- what: "unknown codec in the compression field"
  yaml: "{output: {file: {path: d, compression: brotli}}}"
  error: ["file.compression", "none", "gzip", "lz4", "zstd"]
- what: "unknown compression.algorithm"
  yaml: "{output: {memory: {topic: b}, middlewares: [{compression: {algorithm: snappy}}]}}"
  error: ["compression.algorithm", "none", "gzip", "lz4", "zstd"]
- what: "compression.on_error outside its values"
  yaml: "{input: {memory: {topic: a}, middlewares: [{compression: {on_error: skip}}]}}"
  error: ["compression.on_error", "fail", "drop"]
- what: "unknown pack.format"
  yaml: "{output: {memory: {topic: b}, middlewares: [{pack: {format: avro}}]}}"
  error: ["pack.format", "mqb", "benthos_binary"]
- what: "unknown unpack.format"
  yaml: "{input: {memory: {topic: a}, middlewares: [{unpack: {format: avro}}]}}"
  error: ["unpack.format", "mqb", "benthos_binary"]
- what: "unpack.on_error outside its values"
  yaml: "{input: {memory: {topic: a}, middlewares: [{unpack: {on_error: skip}}]}}"
  error: ["unpack.on_error", "fail", "drop"]
- what: "an option for metrics"
  yaml: "{input: {memory: {topic: a}, middlewares: [{metrics: {prefix: q}}]}}"
  error: ["metrics", "prefix"]
- what: "an option for otel"
  yaml: '{input: {memory: {topic: a}, middlewares: [{otel: {endpoint: "http://h"}}]}}'
  error: ["otel", "endpoint"]
- what: "a delimiter with format: parquet on file"
  yaml: "{output: {file: {path: d.parquet, format: parquet, delimiter: ';'}}}"
  error: ["file.delimiter", "parquet", "object_store"]

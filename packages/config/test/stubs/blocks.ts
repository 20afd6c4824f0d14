import type { Shape } from "./shape.ts";

/** Shapes that several stubs share, or that are nested in one. */
export const BLOCKS: Readonly<Record<string, Shape>> = {
  tls: "required:flag ca_file cert_file key_file cert_password:secret accept_invalid_certs:flag",
  at_rest: "cipher:xchacha20poly1305|aes256gcm key_id key!:secret@template decrypt_keys:{secret}@template",
  csv: "separator quote header:flag columns:[text] nested:flatten|json on_mismatch:warn|fail",
  switch_case: "if! to!:out",
  position: "cursor_id checkpoint_store polling_interval_ms:int max_polling_interval_ms:int",
};

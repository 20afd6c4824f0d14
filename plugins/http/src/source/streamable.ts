import { httpErrors } from "../errors.ts";
import type { HttpConfig } from "../config.ts";

/** Throws a `config` error for options that are incompatible with `receive_streamable`. */
export function checkStreamable(config: HttpConfig): void {
  if (!config.receive_streamable) return;
  if (config.webhook_signature) {
    const reason = "messages would be delivered before the signature of the whole body is verified";
    throw httpErrors.STREAM_CONFLICT({ field: "webhook_signature", reason });
  }
  if (config.fire_and_forget) {
    const reason = "the response consists of the replies to the items";
    throw httpErrors.STREAM_CONFLICT({ field: "fire_and_forget", reason });
  }
  if (config.compression_enabled) {
    const reason = "a streamed response is not compressed";
    throw httpErrors.STREAM_CONFLICT({ field: "compression_enabled", reason });
  }
}

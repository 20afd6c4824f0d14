import type { CodecName } from "@mqb/codecs";
import type { Codings } from "@mqb/codecs/content-encoding";
import type { TlsConfig } from "@mqb/net";
import type { TokenSource } from "@mqb/net/http-client";
import type { Publisher } from "@mqb/sdk";
import type { Signer } from "../webhook/check.ts";
import type { OverridePolicy } from "./overrides.ts";
import type { RequestHeaders } from "./request-headers.ts";
import type { Target } from "./target.ts";

/** Sink settings derived from the configuration. */
export interface SinkSettings {
  readonly target: Target;
  readonly tls: TlsConfig | null | undefined;
  readonly method: string;
  readonly headers: RequestHeaders;
  readonly overrides: OverridePolicy;
  readonly timeoutMs: number;
  readonly concurrency: number;
  readonly passThroughStatus: boolean;
  readonly trustsMetadata: boolean;
  /** See `OpenContext.stopsAtFailure`. Requests that are in flight still complete. */
  readonly stopsAtFailure: boolean;
  /** The route reads from an HTTP input whose callers wait for the outcome. */
  readonly hasWaitingCallers: () => boolean;
  /** The codec of request bodies, and the minimum size to compress. */
  readonly compress: { readonly codec: CodecName; readonly from: number } | undefined;
  readonly codings: Codings;
  readonly maxResponseBytes: number;
  readonly tokens: TokenSource | undefined;
  readonly sign: Signer | undefined;
  /** Requests have an idempotency key, so they can be repeated safely. */
  readonly repeatable: boolean;
  /** Receives the items of streamed responses. */
  readonly stream: Publisher | undefined;
}

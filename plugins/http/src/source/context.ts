import type { Codings } from "@mqb/codecs/content-encoding";
import type { MemoryBudget } from "@mqb/net";
import type { Clock } from "@mqb/sdk";
import type { DroppedHeaders } from "../wire/dropped-headers.ts";
import type { Responder } from "./responder.ts";
import type { SourceSettings } from "./settings.ts";
import type { TlsInfoCache } from "./tls-info.ts";

/** State shared by all requests of one source. */
export interface SourceContext {
  readonly settings: SourceSettings;
  readonly budget: MemoryBudget;
  readonly codings: Codings;
  readonly responder: Responder;
  readonly clock: Clock;
  readonly tls: TlsInfoCache;
  readonly dropped: DroppedHeaders;
  /** Reports requests that were acknowledged with 202 but will not be delivered. */
  readonly lost: (count: number) => void;
}

import { FRAMING, type StreamItem } from "@mqb/net/http-client";
import type { Metadata, OpenContext } from "@mqb/sdk";

/** Metadata with this prefix becomes a response trailer. */
export const TRAILER_PREFIX = "http_trailer.";

export const METHOD = "http_method";
export const PATH = "http_path";
export const QUERY = "http_query";
export const VERSION = "http_version";
export const STATUS = "http_status_code";

/** Headers that web frameworks and proxies accept in place of the method or path of a request. */
export const METHOD_HEADERS = ["x-http-method-override", "x-http-method", "x-method-override"];
export const PATH_HEADERS = ["x-original-url", "x-original-uri", "x-rewrite-url"];

/** Headers that describe the connection on which a message arrived, and not the message. */
export const TRANSPORT_HEADERS: readonly string[] = ["host", ...FRAMING];

/** Metadata that the endpoint sets itself. Received headers with these names are ignored. */
export const OWN_KEYS: ReadonlySet<string> = new Set([
  METHOD,
  PATH,
  QUERY,
  VERSION,
  STATUS,
  "http_stream_end",
  "http_stream_error",
  "http_stream_format",
  "http_stream_id",
  "http_stream_index",
  "tls_cipher_suite",
  "tls_protocol_version",
]);

/** The metadata of one item of a streamed body. `shared` is that of all its items. */
export function itemMetadata(
  shared: Metadata,
  index: number,
  { event, id }: Pick<StreamItem, "event" | "id">,
): Map<string, string> {
  const metadata = new Map(shared).set("http_stream_index", String(index));
  if (event !== undefined) metadata.set("sse_event", event);
  if (id !== undefined) metadata.set("sse_id", id);
  return metadata;
}

/** Counts header values that are lost in the conversion from or to metadata, and warns once per cause. */
export class DroppedHeaders {
  private count = 0;
  private hasWithheld = false;
  private readonly warned = new Set<string>();
  private readonly outgoing: string;
  private readonly context: Pick<OpenContext, "log">;

  /** @param outgoing What the endpoint sends: "a request" or "a response". */
  constructor(outgoing: string, context: Pick<OpenContext, "log">) {
    this.outgoing = outgoing;
    this.context = context;
  }

  /** For `EndpointStatus.details`. */
  get details(): { readonly dropped_headers?: number } {
    return this.count > 0 ? { dropped_headers: this.count } : {};
  }

  readonly add = (name: string): void => {
    const rule = "header names cannot contain spaces, and values cannot contain line breaks";
    this.record("metadata", name, `cannot be a header of ${this.outgoing} and is omitted; ${rule}`);
  };

  repeated(name: string): void {
    this.record("header", name, "was received several times; only its last value is kept as metadata");
  }

  notText(name: string): void {
    this.record("header", name, "is not valid UTF-8 and is omitted from the metadata");
  }

  /** Logs once that something is omitted on purpose. It is not counted. */
  withheld(message: string): void {
    if (this.hasWithheld) return;
    this.hasWithheld = true;
    this.context.log.info(message);
  }

  private record(noun: string, name: string, problem: string): void {
    this.count += 1;
    if (this.warned.has(problem)) return;
    this.warned.add(problem);
    const { log } = this.context;
    log.warn(`${noun} ${JSON.stringify(name.slice(0, 60))} ${problem}`);
  }
}

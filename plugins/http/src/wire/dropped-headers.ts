import type { OpenContext } from "@mqb/sdk";

/** Counts header values that are lost in the conversion from or to metadata, and warns once per cause. */
export class DroppedHeaders {
  private count = 0;
  private readonly warned = new Set<string>();
  private readonly outgoing: string;
  private readonly context: Pick<OpenContext, "log" | "route">;

  /** @param outgoing What the endpoint sends: "a request" or "a response". */
  constructor(outgoing: string, context: Pick<OpenContext, "log" | "route">) {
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

  private record(noun: string, name: string, problem: string): void {
    this.count += 1;
    if (this.warned.has(problem)) return;
    this.warned.add(problem);
    const { log, route } = this.context;
    log.warn(`${noun} ${JSON.stringify(name.slice(0, 60))} ${problem}`, { route });
  }
}

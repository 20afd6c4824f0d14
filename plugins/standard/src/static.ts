import {
  type CheckContext,
  type Clock,
  type Consumer,
  type Delivery,
  type Diagnostic,
  type Disposition,
  defineEndpoint,
  diagnosticOf,
  EMPTY_DELIVERY,
  endOfInput,
  failed,
  field,
  hasTokens,
  type InputCapabilities,
  Message,
  type MessageBatch,
  type Metadata,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  replied,
  sessionKey,
  systemClock,
  Template,
} from "@mqb/sdk";
import { type Slab, slabBatch, withShorthand } from "@mqb/sdk/unstable";
import * as z from "zod";

const staticObject = z.strictObject({
  body: z.string().meta({
    description:
      "The payload: a template with tokens such as `${message:id}`, `${payload:a.b}`, `${metadata:k}`, `${gen:counter}`, `${env:VAR}`.",
    examples: ["OK", '{"id":"${message:id}"}'],
    "x-mqb-template": true,
  }),
  raw: field(z.boolean(), false, {
    description: "Output: send the body as it is. Without it the body is encoded as a JSON string.",
  }),
  metadata: field(
    z.record(z.string(), z.string()),
    {},
    {
      description:
        "Metadata of each message. Values in a raw body are escaped if `content-type` or the body itself is JSON, a form, XML or HTML.",
      examples: [{ "content-type": "application/json" }],
    },
  ),
});

const staticSchema = withShorthand(staticObject, "body", "the body alone");

/** Static endpoint configuration: a body, or an object with options. */
export type StaticConfig = string | z.input<typeof staticObject>;
type StaticSettings = z.output<typeof staticObject>;

export const staticEndpoint = defineEndpoint({
  description: "A fixed message, rendered from a template",
  schema: staticSchema,
  structural: true,
  input: {
    capabilities: ({ body, metadata }): Partial<InputCapabilities> => ({
      redelivery: "durable",
      orderedCommit: false,
      replies: false,
      stableIds: false,
      positions: "none",
      metadataKeys: ["mq_bridge.*", ...Object.keys(metadata)],
      volatile: hasTokens(body) ? ["payload"] : [],
      bounded: true,
      advances: false,
    }),
    open(config, context) {
      // A source never encodes the body; `raw` only applies to replies.
      const template = bodyTemplate(config, { encode: false, clock: context.clock, counter: counterOf(context) });
      return new StaticConsumer(template, config, {
        once: context.drain !== undefined,
        delivered: context.session.has(DELIVERED),
        settled: () => context.session.set(DELIVERED, true),
      });
    },
  },
  output: {
    capabilities: (): OutputCapabilities => ({
      confirms: true,
      replies: true,
      replyOnly: true,
      ordered: false,
      idempotent: false,
      readOnly: true,
    }),
    hints: () => ({ batchedReplies: true }),
    open(config, context) {
      const options = { encode: !config.raw, clock: context.clock, counter: counterOf(context) };
      return staticPublisher(bodyTemplate(config, options), config);
    },
  },
  check,
  commands: {
    traits: (_, side) => ({ replies: side === "output" }),
    probe: async () => [
      { check: "reachable", ok: true, detail: "no connection is needed: the message is generated locally" },
    ],
  },
});

const DELIVERED = sessionKey("static delivered");
const COUNTER = sessionKey<{ next: number }>("static counter");

/** The counter survives reconnects. */
function counterOf({ session }: OpenContext): { next: number } {
  return session.ensure(COUNTER, () => ({ next: 0 }));
}

function check(config: StaticSettings, { side }: CheckContext): Diagnostic[] {
  try {
    bodyTemplate(config, { encode: side === "output" && !config.raw, clock: systemClock, counter: { next: 0 } });
    return [];
  } catch (error) {
    return [diagnosticOf([], error)];
  }
}

interface BodyOptions {
  /** Encode the rendered body as a JSON string, which makes escaping its tokens unnecessary. */
  readonly encode: boolean;
  readonly clock: Clock;
  readonly counter: { next: number };
}

/** The template of a static endpoint's body. Throws a `config` error. */
function bodyTemplate({ body, metadata }: StaticSettings, { encode, clock, counter }: BodyOptions): Template {
  return new Template(body, {
    syntax: encode ? "text" : undefined,
    bodyHeaders: metadata,
    clock,
    counter,
    env: process.env,
  });
}

const DONE: Promise<void> = Promise.resolve();
const NEWLINE = Buffer.from("\n");
/** Maximum size of a slab of repeated bodies. */
const MAX_SLAB_BYTES = 4 * 1024 * 1024;
/** The largest batch; a huge `batch_size` must not fill the memory. */
const MAX_BATCH = 100_000;

/** Emits the body repeatedly. In a drain, emits one batch and ends. */
class StaticConsumer implements Consumer {
  private readonly template: Template;
  private readonly shared: Metadata | undefined;
  private readonly once: boolean;
  private delivered: boolean;
  private readonly settled: () => void;
  private repeated: Slab | undefined;
  /** Nacked messages of the drain's batch, to be redelivered. */
  private nackedBatch: MessageBatch | undefined;

  /** `settled` is called when the drain's batch is settled; `delivered` is true if that happened before a reconnect. */
  constructor(
    template: Template,
    settings: StaticSettings,
    drain: { readonly once: boolean; readonly delivered: boolean; readonly settled: () => void },
  ) {
    this.template = template;
    const pairs = Object.entries(settings.metadata);
    this.shared = pairs.length > 0 ? new Map(pairs) : undefined;
    this.once = drain.once;
    this.delivered = drain.delivered;
    this.settled = drain.settled;
  }

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (signal.aborted) return Promise.resolve(EMPTY_DELIVERY);
    if (!this.once) return Promise.resolve({ batch: this.batch(Math.min(max, MAX_BATCH)), commit: () => DONE });
    const batch = this.delivered ? this.nackedBatch : this.batch(Math.min(max, MAX_BATCH));
    this.delivered = true;
    this.nackedBatch = undefined;
    if (!batch) return Promise.reject(endOfInput());
    return Promise.resolve({ batch, commit: (dispositions) => this.settle(batch, dispositions) });
  }

  async close(): Promise<void> {}

  status() {
    return { healthy: true, target: "static" };
  }

  private settle(batch: MessageBatch, dispositions: readonly Disposition[] = []): Promise<void> {
    const nacked = dispositions.flatMap(({ type }, index) => (type === "nack" ? [index] : []));
    if (nacked.length > 0) this.nackedBatch = batch.select(Uint32Array.from(nacked));
    else this.settled();
    return DONE;
  }

  private batch(size: number): MessageBatch {
    const { constant } = this.template;
    if (constant === undefined) {
      const bodies = Array.from({ length: size }, () => Buffer.from(this.template.render()));
      return slabBatch(concatBodies(bodies), undefined, this.shared);
    }
    if (this.repeated?.starts.length !== size) this.repeated = repeat(Buffer.from(constant), size);
    return slabBatch(this.repeated, undefined, this.shared);
  }
}

function repeat(body: Buffer, times: number): Slab {
  if ((body.length + 1) * times <= MAX_SLAB_BYTES) return concatBodies(new Array<Buffer>(times).fill(body));
  return { bytes: body, starts: new Uint32Array(times), ends: new Uint32Array(times).fill(body.length) };
}

/** Concatenates the bodies, newline-terminated unless one of them contains a newline. */
function concatBodies(bodies: readonly Buffer[]): Slab {
  const lines = bodies.every((body) => !body.includes(NEWLINE));
  const starts = new Uint32Array(bodies.length);
  const ends = new Uint32Array(bodies.length);
  const pieces: Buffer[] = [];
  let at = 0;
  bodies.forEach((body, i) => {
    starts[i] = at;
    ends[i] = at += body.length;
    pieces.push(body);
    if (!lines) return;
    pieces.push(NEWLINE);
    at++;
  });
  const slab = { bytes: Buffer.concat(pieces), starts, ends };
  return lines ? { ...slab, terminator: NEWLINE } : slab;
}

/** Replies to every message with the body. */
function staticPublisher(template: Template, { raw, metadata }: StaticSettings): Publisher {
  const pairs = new Map(Object.entries(metadata));
  const encode = (text: string): Buffer => Buffer.from(raw ? text : JSON.stringify(text));
  const constant = template.constant === undefined ? undefined : encode(template.constant);
  return {
    async send(batch) {
      const outcomes = new Array<Outcome>(batch.length);
      for (let i = 0; i < batch.length; i++) {
        try {
          outcomes[i] = replied(new Message(constant ?? encode(template.render(batch, i)), pairs, batch.id(i)));
        } catch (error) {
          outcomes[i] = failed(error);
        }
      }
      return outcomes;
    },
    close: async () => {},
    status: () => ({ healthy: true, target: "static" }),
  };
}

import {
  type CheckContext,
  type Checkpoint,
  type CheckpointContext,
  type Consumer,
  type Diagnostic,
  Diagnostics,
  defineEndpoint,
  type EndpointConfig,
  type InputCapabilities,
  type OpenContext,
  type StateStore,
  sessionKey,
  StoredFormat,
} from "@mqb/sdk";
import { checkpointErrors, type ResolvedChild, SEQUENCE_PHASE } from "@mqb/sdk/unstable";
import * as z from "zod";
import { probeComposite } from "../composite.ts";
import { SequenceConsumer } from "./consumer.ts";

const PHASE_FORMAT = new StoredFormat(1);

const sequenceSchema = z
  .strictObject({
    endpoints: z
      .array(
        z
          .unknown()
          .refine((value) => value !== undefined && value !== null, { error: "expected an endpoint" })
          .meta({
            description: "A phase: an input with its own middlewares.",
            examples: [{ file: { path: "history.jsonl" } }],
            "x-mqb-endpoint": "input",
          }),
        { error: "expected a list of endpoints" },
      )
      .min(1, { error: "expected at least one endpoint" })
      .meta({ description: "The inputs, in the order in which they are read." }),
    cursor_id: z
      .string()
      .min(1)
      .nullish()
      .meta({ description: "Name under which the current phase is stored.", examples: ["orders_backfill"] }),
    checkpoint_store: z
      .string()
      .min(1)
      .nullish()
      .meta({
        description: "URL or path of the state store for the current phase.",
        examples: ["file:///var/lib/mqb/orders-phase.json"],
        "x-mqb-store": true,
      }),
  })
  .meta({
    description: "several inputs, one after another",
    "x-mqb-examples": [{ endpoints: [{ file: { path: "history.jsonl" } }, { file: { path: "live.jsonl" } }] }],
  });

type SequenceSettings = z.output<typeof sequenceSchema>;

export interface SequenceConfig {
  /** The inputs, in the order in which they are read. */
  readonly endpoints: readonly EndpointConfig<"input">[];
  /** Name under which the current phase is stored. */
  readonly cursor_id?: string | null;
  /** URL or path of the state store for the current phase. */
  readonly checkpoint_store?: string | null;
}

/** Returns the endpoint type of each phase, as stored in the marker. */
function kindsOf({ endpoints }: SequenceSettings): readonly string[] {
  return endpoints.map((endpoint) => {
    const [key = "", config] = Object.entries(endpoint as object).find(([name]) => name !== "middlewares") ?? [];
    return key === "custom" ? String((config as { readonly name?: unknown } | null)?.name) : key;
  });
}

export const sequence = defineEndpoint({
  description: "Reads several sources one after another; the last one until the route stops",
  schema: sequenceSchema,
  effects: () => ({}),
  structural: true,
  input: {
    capabilities: (settings, { children }) => capabilitiesOf(settings, children),
    open,
  },
  commands: { checkpoint, probe: probeComposite },
  children: ({ endpoints }) =>
    endpoints.map((endpoint, index) => ({ path: `endpoints[${index}]`, side: "input", endpoint })),
  check,
});

/** Offers the guarantees that all phases share, and has the requirements of any phase. */
function capabilitiesOf(settings: SequenceSettings, children: readonly ResolvedChild[]): InputCapabilities {
  const all = children.map((child) => child.input).filter((item) => item !== undefined);
  const orders = all.map(({ order, orderedCommit }) => order ?? (orderedCommit ? "kept" : "single-reader"));
  return {
    redelivery:
      (["none", "in-process"] as const).find((level) => all.some((item) => item.redelivery === level)) ?? "durable",
    orderedCommit: all.some((item) => item.orderedCommit),
    order: (["none", "single-reader"] as const).find((level) => orders.includes(level)) ?? "kept",
    replies: all.every((item) => item.replies),
    stableIds: all.every((item) => item.stableIds),
    positions:
      (["none", "transient"] as const).find((level) => all.some((item) => item.positions === level)) ?? "replayable",
    originKeys: all.flatMap((item) => item.originKeys ?? []),
    // The sequence reports its own end; an idle phase does not end it.
    bounded: true,
    changes: all.some((item) => item.changes),
    forwardsChanges: all.some((item) => item.forwardsChanges),
    oldRows: all.some((item) => item.oldRows),
    listener: all.every((item) => item.listener),
    awaitsAcks: true,
    advances: settings.cursor_id != null || all.some((item) => item.advances),
  };
}

/** Session key of the current phase, which survives reconnects. */
const PHASE = sessionKey<number>("sequence phase");

async function open(settings: SequenceSettings, context: OpenContext): Promise<Consumer> {
  const { endpoints } = settings;
  const { path, clock, log, session, drain, accounting } = context;
  const openPhase = (phase: number): Promise<Consumer> => {
    const hasSuccessor = phase < endpoints.length - 1;
    SEQUENCE_PHASE.of(context).hasSuccessor = hasSuccessor;
    const draining = drain !== undefined || hasSuccessor;
    return context.nested.openConsumer(endpoints[phase], `endpoints[${phase}]`, { draining });
  };
  const reached = async (phase: number): Promise<void> => {
    await withMarker(settings, context, (marker) => marker.write(phase));
    session.set(PHASE, phase);
  };
  const stored = await withMarker(settings, context, (marker) => marker.read());
  const phase = session.get(PHASE) ?? stored ?? 0;
  // Prepare later phases before reading, so that they capture changes made in the meantime.
  for (let later = phase + 1; later < endpoints.length; later++) {
    await context.nested.pin(endpoints[later], `endpoints[${later}]`);
  }
  const nackedBatches = (): number => accounting.source.rereads;
  const phases = endpoints.length;
  const setup = { phases, open: openPhase, reached, nackedBatches, path: `${path}.sequence`, clock, log };
  return new SequenceConsumer({ ...setup, deferredAcks: context.acks.deferredAcks }, phase, await openPhase(phase));
}

type StoreContext = Pick<OpenContext, "openStore">;

/** The store is opened per access, which happens once per phase. */
async function withMarker<T>(
  settings: SequenceSettings,
  context: StoreContext,
  action: (marker: Marker) => Promise<T>,
): Promise<T | undefined> {
  const { cursor_id: id, checkpoint_store: url } = settings;
  if (id == null || url == null) return undefined;
  const marker = new Marker(await context.openStore(url), id, kindsOf(settings));
  try {
    return await action(marker);
  } finally {
    await marker.close();
  }
}

function checkpoint(settings: SequenceSettings, context: CheckpointContext): Checkpoint | undefined {
  const { cursor_id: id, checkpoint_store: url, endpoints } = settings;
  if (id == null || url == null) return undefined;
  const last = endpoints.length - 1;
  return {
    source: `sequence:${id}`,
    async read() {
      const phase = await withMarker(settings, context, (marker) => marker.read());
      return phase === undefined ? undefined : { value: `int:${phase}` };
    },
    async write(value) {
      const [, digits] = /^(?:int:)?(\d{1,9})$/.exec(value) ?? [];
      const phase = Number(digits);
      if (digits === undefined || phase > last) {
        const reason = `"${value}" is not a valid phase`;
        throw checkpointErrors.INVALID({ id: `sequence:${id}`, reason }, { hint: `use int:0 to int:${last}` });
      }
      await withMarker(settings, context, (marker) => marker.write(phase));
    },
    async clear() {
      await withMarker(settings, context, (marker) => marker.clear());
    },
  };
}

function check({ cursor_id: id, checkpoint_store: url }: SequenceSettings, { children }: CheckContext): Diagnostic[] {
  const report = new Diagnostics();
  for (const [phase, { hints, type }] of children.entries()) {
    const setting = hints?.ephemeralSetting;
    if (phase === 0 || setting === undefined) continue;
    const message = `\`${setting}\` of ${type} cannot be used after another phase: a restart would miss what changed while that one was read`;
    report.error(["endpoints", phase, type, setting], message, `set ${setting}: false`);
  }
  if ((id == null) !== (url == null)) {
    const [has, needs] = url == null ? ["cursor_id", "checkpoint_store"] : ["checkpoint_store", "cursor_id"];
    const message = `\`${has}\` of a sequence has no effect without \`${needs}\`: every restart begins with the first phase`;
    report.noEffect(has, message, `set \`${needs}\``);
  }
  return report.all;
}

/** Stores the current phase of a sequence in the format of mq-bridge: `1 file,kafka`. */
class Marker {
  private readonly store: StateStore;
  private readonly id: string;
  private readonly kinds: readonly string[];

  constructor(store: StateStore, id: string, kinds: readonly string[]) {
    this.store = store;
    this.id = id;
    this.kinds = kinds;
  }

  /**
   * Returns the stored phase index, if any.
   * @throws A `config` error if it was stored for a different endpoint list.
   */
  async read(): Promise<number | undefined> {
    await PHASE_FORMAT.checkEntries(`the checkpoint "${this.key}"`, this.store, `${this.key}:`);
    const [entry] = await this.store.getMany([this.key]);
    if (!entry) return undefined;
    const text = Buffer.from(entry.value).toString("utf8");
    const [, digits, stored] = /^(\d+) (\S+)$/.exec(text) ?? [];
    if (digits === undefined || stored === undefined) throw this.notAPhase(text);
    const kinds = this.kinds.join(",");
    if (stored !== kinds)
      throw checkpointErrors.WRONG_SOURCE({ id: this.key, stored: `the endpoints ${stored}`, source: kinds });
    const phase = Number(digits);
    if (phase >= this.kinds.length) throw this.notAPhase(text);
    return phase;
  }

  async write(phase: number): Promise<void> {
    await this.store.putMany([{ key: this.key, value: Buffer.from(`${phase} ${this.kinds.join(",")}`) }]);
  }

  async clear(): Promise<void> {
    await this.store.deleteMany([this.key]);
  }

  close(): Promise<void> {
    return this.store.close();
  }

  private notAPhase(text: string): Error {
    return checkpointErrors.INVALID({
      id: this.key,
      reason: `${JSON.stringify(text)} is not a phase of this sequence`,
    });
  }

  private get key(): string {
    return `sequence:${this.id}`;
  }
}

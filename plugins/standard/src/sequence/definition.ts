import {
  type CheckContext,
  type Checkpoint,
  type CheckpointContext,
  type Consumer,
  type Diagnostic,
  defineEndpoint,
  type InputCapabilities,
  type OpenContext,
  type ResolvedChild,
} from "@mqb/sdk";
import { errors } from "../errors.ts";
import { probeComposite } from "../structural/definition.ts";
import { kindsOf, type SequenceSettings, sequenceSchema } from "./config.ts";
import { SequenceConsumer } from "./consumer.ts";
import { Marker } from "./marker.ts";

export const sequence = defineEndpoint({
  description: "Reads several inputs one after another; the last one until the route stops",
  schema: sequenceSchema,
  effects: () => ({}),
  structural: true,
  input: {
    capabilities: (settings, { children }) => capabilitiesOf(settings, children),
    open,
  },
  checkpoint,
  probe: probeComposite,
  children: ({ endpoints }) =>
    endpoints.map((endpoint, index) => ({ path: `endpoints[${index}]`, side: "input", endpoint })),
  check,
});

/** Offers the guarantees that all phases share, and has the requirements of any phase. */
function capabilitiesOf(settings: SequenceSettings, children: readonly ResolvedChild[]): InputCapabilities {
  const all = children.map((child) => child.input).filter((item) => item !== undefined);
  return {
    redelivery:
      (["none", "in-process"] as const).find((level) => all.some((item) => item.redelivery === level)) ?? "durable",
    orderedCommit: all.some((item) => item.orderedCommit),
    replies: all.every((item) => item.replies),
    stableIds: all.every((item) => item.stableIds),
    positions:
      (["none", "transient"] as const).find((level) => all.some((item) => item.positions === level)) ?? "replayable",
    originKeys: all.flatMap((item) => item.originKeys ?? []),
    // The sequence reports its own end; an idle phase does not end it.
    bounded: true,
    changes: all.some((item) => item.changes),
    listener: all.every((item) => item.listener),
    advances: settings.cursor_id != null || all.some((item) => item.advances),
  };
}

/** Session key of the current phase, which survives reconnects. */
const PHASE = "sequence phase";

async function open(settings: SequenceSettings, context: OpenContext): Promise<Consumer> {
  const { endpoints } = settings;
  const { route, path, clock, log, session, draining, accounting } = context;
  const openPhase = (phase: number): Promise<Consumer> =>
    context.openConsumer(endpoints[phase], `endpoints[${phase}]`, {
      draining: draining || phase < endpoints.length - 1,
    });
  const reached = async (phase: number): Promise<void> => {
    await withMarker(settings, context, (marker) => marker.write(phase));
    session.set(PHASE, phase);
  };
  const stored = await withMarker(settings, context, (marker) => marker.read());
  const phase = (session.get(PHASE) as number | undefined) ?? stored ?? 0;
  // Prepare later phases before reading, so that they capture changes made in the meantime.
  for (let later = phase + 1; later < endpoints.length; later++) {
    await context.pin(endpoints[later], `endpoints[${later}]`);
  }
  const nackedBatches = (): number => accounting.source.rereads;
  const phases = endpoints.length;
  const setup = { phases, open: openPhase, reached, nackedBatches, route, path: `${path}.sequence`, clock, log };
  return new SequenceConsumer(setup, phase, await openPhase(phase));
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
      if (digits === undefined || phase > last) throw errors.SEQUENCE_POSITION({ value, last });
      await withMarker(settings, context, (marker) => marker.write(phase));
    },
    async clear() {
      await withMarker(settings, context, (marker) => marker.clear());
    },
  };
}

function check({ cursor_id: id, checkpoint_store: url }: SequenceSettings, { children }: CheckContext): Diagnostic[] {
  const diagnostics = children.flatMap(({ hints, type }, phase): Diagnostic[] => {
    const setting = hints?.ephemeralSetting;
    if (phase === 0 || setting === undefined) return [];
    const message = `\`${setting}\` of ${type} cannot be used after another phase: a restart would miss what changed while that one was read`;
    const path = ["endpoints", phase, type, setting];
    return [
      { level: "error", path, code: "MQB_STANDARD_SEQUENCE_EPHEMERAL_PHASE", message, hint: `set ${setting}: false` },
    ];
  });
  if ((id == null) === (url == null)) return diagnostics;
  const [has, needs] = url == null ? ["cursor_id", "checkpoint_store"] : ["checkpoint_store", "cursor_id"];
  const message = `\`${has}\` of a sequence has no effect without \`${needs}\`: every restart begins with the first phase`;
  return [
    ...diagnostics,
    {
      level: "warning",
      path: [has!],
      code: "MQB_STANDARD_SEQUENCE_INCOMPLETE_CHECKPOINT",
      message,
      hint: `set \`${needs}\``,
    },
  ];
}

import {
  ACCEPTED,
  type CheckContext,
  type Clock,
  defineEndpoint,
  type Diagnostic,
  Diagnostics,
  type EndpointConfig,
  type EndpointStatus,
  errors,
  failed,
  type MessageBatch,
  type MessageEffects,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import {
  type ChildEndpoint,
  declareFieldUses,
  type ExpressionCompiler,
  expressionsOf,
  type FieldReference,
  FieldWatch,
  lenientField,
  type Predicate,
} from "@mqb/sdk/unstable";
import * as z from "zod";
import { range } from "./batch/join.ts";
import {
  closeAll,
  combineCapabilities,
  combineStatuses,
  endpointField,
  flushAll,
  openPublishers,
  type Part,
  probeComposite,
  sendParts,
} from "./composite.ts";

const TARGET = "the switch";
const FORMS_HINT =
  "for conditions write when: [{ if: EXPRESSION, to: ENDPOINT }]; for the values of metadata_key, cases: { VALUE: ENDPOINT }";

export const switchSchema = z
  .strictObject({
    metadata_key: z
      .string()
      .nullish()
      .meta({
        description: "The metadata key whose value selects the case.",
        examples: ["kind", "http_status_code"],
        "x-mqb-metadata-key": true,
      }),
    cases: z
      .record(z.string(), endpointField("output", { description: "Destination for messages with this value." }))
      .nullish()
      .meta({ description: "Destinations by the exact value of `metadata_key`.", "x-mqb-type-hint": FORMS_HINT }),
    when: z
      .array(
        z.strictObject({
          if: z
            .string({ error: "expected an expression" })
            .min(1, { error: "expected an expression" })
            .meta({
              description: "Condition for this destination; the first matching entry wins.",
              examples: ["amount > 100"],
              "x-mqb-expression": true,
            }),
          to: endpointField("output", { description: "Destination for messages that match `if`." }),
        }),
      )
      .nullish()
      .meta({ description: "Conditions and their destinations, in evaluation order.", "x-mqb-type-hint": FORMS_HINT }),
    lenient: lenientField,
    default: z.unknown().optional().meta({
      description: 'Destination for unmatched messages. Without it, they are invalid. `"null:"` discards them.',
      "x-mqb-endpoint": "output",
    }),
  })
  .superRefine(({ metadata_key: key, cases, when, default: fallback }, context) => {
    const reportIssue = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    // mq-bridge writes the fields of the unused mode as empty values.
    const hasCases = Object.keys(cases ?? {}).length > 0;
    const byValue = Boolean(key) || hasCases;
    const byExpression = when != null && when.length > 0;
    if (byValue && byExpression)
      return reportIssue(
        [],
        "a switch works by value (`metadata_key` and `cases`) or by expressions (`when`), not by both",
      );
    if (!byValue && !byExpression) return reportIssue([], "a switch needs `metadata_key` with `cases`, or `when`");
    if (!byValue) return;
    if (!key) reportIssue(["metadata_key"], "`cases` needs `metadata_key`");
    if (!hasCases && fallback === undefined)
      reportIssue(["cases"], "`metadata_key` needs at least one case, or `default`");
    else if (cases == null) reportIssue(["cases"], "`metadata_key` needs `cases`");
  })
  .meta({
    "x-mqb-examples": [
      {
        when: [{ if: "total > 1000", to: { file: { path: "large.jsonl" } } }],
        default: { file: { path: "small.jsonl" } },
      },
    ],
    "x-mqb-splits": true,
  });

/** Switch configuration: `metadata_key` with `cases`, or `when`. */
export interface SwitchConfig {
  readonly metadata_key?: string | null;
  readonly cases?: Readonly<Record<string, EndpointConfig<"output"> | null>> | null;
  readonly when?: readonly { readonly if: string; readonly to: EndpointConfig<"output"> | null }[] | null;
  readonly lenient?: boolean;
  readonly default?: EndpointConfig<"output"> | null;
}

type SwitchSettings = z.output<typeof switchSchema>;

/** Returns the destinations in configuration order, with the default last. Routers refer to them by index. */
function destinationsOf({ cases, when, default: other }: SwitchSettings): ChildEndpoint[] {
  const side = "output";
  // An invalid configuration is searched too, and the items of a list are not endpoints.
  const byValue = Array.isArray(cases) ? {} : (cases ?? {});
  return [
    ...Object.entries(byValue).map(([value, endpoint]): ChildEndpoint => ({ path: ["cases", value], side, endpoint })),
    ...(when ?? []).map(({ to }, index): ChildEndpoint => ({ path: `when[${index}].to`, side, endpoint: to })),
    ...(other === undefined ? [] : [{ path: "default", side, endpoint: other } as const]),
  ];
}

export const switchEndpoint = defineEndpoint({
  description: "Sends each message to one of several endpoints, by a metadata value or by expressions",
  schema: switchSchema,
  effects,
  structural: true,
  preservesPayload: true,
  output: {
    capabilities: (_, { children }) => combineCapabilities(children),
    open,
  },
  commands: { traits: () => ({ replies: true }), probe: probeComposite },
  children: destinationsOf,
  check,
});

function effects(
  { metadata_key: key, when, lenient, default: fallback }: SwitchSettings,
  context: CheckContext,
): MessageEffects {
  if (!key) {
    const selectsBy = (when ?? []).flatMap((item) => expressionsOf(context).reads(item.if, { lenient }));
    return { selectsBy, removesMessages: fallback === undefined };
  }
  // Without a default, every message that lacks the key would be invalid.
  return { selectsBy: [`metadata:${key}`], requires: fallback === undefined ? [`metadata:${key}`] : [] };
}

async function open(settings: SwitchSettings, context: OpenContext): Promise<SwitchPublisher> {
  const { clock, stopsAtFailure = false } = context;
  const router = routerOf(settings, () => expressionsOf(context));
  const children = destinationsOf(settings);
  const opened = await openPublishers(
    children.map(({ endpoint, path }) => context.nested.openPublisher(endpoint, path)),
  );
  const destinations = new Map(children.map(({ path }, index) => [[path].flat().join("."), opened[index]!]));
  const watch = FieldWatch.of(TARGET, router.references, context);
  declareFieldUses(context, { reads: router.references });
  return new SwitchPublisher({ router, destinations, clock, watch, stopsAtFailure });
}

/** Compiles every expression and reports errors at its configuration path. */
function check({ when, lenient }: SwitchSettings, context: CheckContext): Diagnostic[] {
  const report = new Diagnostics();
  for (const [index, item] of (when ?? []).entries())
    report.attempt(["when", index, "if"], () => expressionsOf(context).predicate(item.if, { lenient }));
  return report.all;
}

interface SwitchSetup {
  readonly router: Router;
  /** By configuration path, in router order. */
  readonly destinations: ReadonlyMap<string, Publisher>;
  readonly clock: Clock;
  readonly watch: FieldWatch;
  /** See `OpenContext.stopsAtFailure`. */
  readonly stopsAtFailure: boolean;
}

type Split = Exclude<Routed, { readonly all: number }>;

/** Splits each batch by destination and sends the parts concurrently, preserving order within each. */
class SwitchPublisher implements Publisher {
  private readonly setup: SwitchSetup;
  private readonly paths: readonly string[];
  private readonly publishers: readonly Publisher[];

  constructor(setup: SwitchSetup) {
    this.setup = setup;
    this.paths = [...setup.destinations.keys()];
    this.publishers = [...setup.destinations.values()];
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    this.setup.watch.inspect(batch);
    const routed = this.setup.router.route(batch);
    if (!("all" in routed)) return this.sendEach(batch, routed, signal);
    if (routed.all !== NO_DESTINATION) return this.publishers[routed.all]!.send(batch, signal);
    return new Array<Outcome>(batch.length).fill(this.unmatched());
  }

  flush(): Promise<void> {
    return flushAll(this.publishers);
  }

  close(): Promise<void> {
    this.setup.watch.close();
    return closeAll(this.publishers);
  }

  status(): EndpointStatus {
    return combineStatuses("switch", this.setup.destinations);
  }

  private async sendEach(batch: MessageBatch, { perMessage, failed: unevaluated = [] }: Split, signal: AbortSignal) {
    const firstInvalid = this.setup.stopsAtFailure ? perMessage.indexOf(NO_DESTINATION) : -1;
    const end = firstInvalid < 0 ? batch.length : firstInvalid + 1;
    const groups = groupByDestination(perMessage.subarray(0, end), this.publishers.length);
    const whole = groups.findIndex((positions) => positions.length === batch.length);
    if (whole >= 0) return this.publishers[whole]!.send(batch, signal);
    const used = groups.flatMap((positions, index) => (positions.length > 0 ? [{ positions, index }] : []));
    const parts = used.map(
      ({ positions, index }): Part => ({
        publisher: this.publishers[index]!,
        path: this.paths[index]!,
        batch: batch.select(positions),
      }),
    );
    const sent = used.reduce((sum, { positions }) => sum + positions.length, 0);
    const results = await sendParts(parts, signal, this.setup.clock);
    if (sent === batch.length && results.every((item) => item === undefined)) return undefined;
    const outcomes = new Array<Outcome>(batch.length).fill(this.unmatched());
    for (const { index, error } of unevaluated) outcomes[index] = failed(error);
    if (end < batch.length) outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: TARGET })), end);
    used.forEach(({ positions }, part) => {
      const result = results[part];
      for (let i = 0; i < positions.length; i++) outcomes[positions[i]!] = result ? result[i]! : ACCEPTED;
    });
    return outcomes;
  }

  private unmatched(): Outcome {
    const hint = 'give the switch a default; default: "null:" discards such messages';
    return failed(errors.REJECTED({ target: TARGET, reason: this.setup.router.mismatch }, { hint }));
  }
}

/** Groups message indices by destination, preserving order. `perMessage` holds the destination of each message. */
function groupByDestination(perMessage: Int32Array, count: number): Uint32Array[] {
  const lengths = new Uint32Array(count);
  for (let index = 0; index < perMessage.length; index++)
    if (perMessage[index]! >= 0) lengths[perMessage[index]!]! += 1;
  const positions = Array.from(lengths, (length) => new Uint32Array(length));
  const offsets = new Uint32Array(count);
  for (let index = 0; index < perMessage.length; index++) {
    const destination = perMessage[index]!;
    if (destination < 0) continue;
    positions[destination]![offsets[destination]!] = index;
    offsets[destination]! += 1;
  }
  return positions;
}

/** The routing of a batch: one destination for all messages, or one per message. */
type Routed =
  | { readonly all: number }
  | {
      /** The destination of each message. */
      readonly perMessage: Int32Array;
      /** Messages for which evaluation failed; they are not sent. */
      readonly failed?: readonly { readonly index: number; readonly error: unknown }[];
    };

interface Router {
  /** Selects destinations by their index in `destinationsOf`. */
  readonly route: (batch: MessageBatch) => Routed;
  readonly references: readonly FieldReference[];
  /** Why a message has no destination. */
  readonly mismatch: string;
}

/** The message is invalid. */
const NO_DESTINATION = -1;

/** @throws If an expression does not compile. */
function routerOf(settings: SwitchSettings, expressions: () => ExpressionCompiler): Router {
  const { metadata_key: key, cases, when, lenient, default: other } = settings;
  const fallback = (index: number): number => (other === undefined ? NO_DESTINATION : index);
  if (!key) {
    const tested = (when ?? []).map((item) => ({
      source: item.if,
      predicate: expressions().predicate(item.if, { lenient }),
    }));
    return {
      route: (batch) => byExpression(batch, tested, fallback(tested.length)),
      references: tested.flatMap(({ predicate }) => predicate.references ?? []),
      mismatch: "it meets none of the conditions",
    };
  }
  const values = new Map(Object.keys(cases ?? {}).map((value, index) => [value, index]));
  const mismatch = `its metadata "${key}" matches none of the cases`;
  return { route: (batch) => byValue(batch, key, values, fallback(values.size)), references: [], mismatch };
}

interface Case {
  readonly source: string;
  readonly predicate: Predicate;
}

function byValue(batch: MessageBatch, key: string, values: ReadonlyMap<string, number>, other: number): Routed {
  const lookup = (value: string | undefined): number => (value === undefined ? other : (values.get(value) ?? other));
  const shared = batch.shared?.get(key);
  if (shared !== undefined) return { all: lookup(shared) };
  const perMessage = new Int32Array(batch.length);
  for (let index = 0; index < perMessage.length; index++) perMessage[index] = lookup(batch.metadata(index).get(key));
  return { perMessage };
}

/** The first matching predicate wins; later ones are not evaluated for that message. */
function byExpression(batch: MessageBatch, cases: readonly Case[], other: number): Routed {
  const perMessage = new Int32Array(batch.length).fill(other);
  const failed: { index: number; error: unknown }[] = [];
  let unmatched = range(0, batch.length);
  for (const [destination, { predicate }] of cases.entries()) {
    if (unmatched.length === 0) break;
    const rest = unmatched.length === batch.length ? batch : batch.select(unmatched);
    const tested = predicate.test(rest);
    const settled = new Uint8Array(unmatched.length);
    for (const at of tested.matched) {
      perMessage[unmatched[at]!] = destination;
      settled[at] = 1;
    }
    for (const { index: at, error } of tested.failed ?? []) {
      perMessage[unmatched[at]!] = NO_DESTINATION;
      failed.push({ index: unmatched[at]!, error });
      settled[at] = 1;
    }
    unmatched = unmatched.filter((_, at) => settled[at] === 0);
  }
  return { perMessage, failed };
}

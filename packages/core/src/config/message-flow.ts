import type { InputCapabilities } from "../contract/capabilities.ts";
import type { MessageEffects, MessagePart, ReplayHazard } from "../contract/effects.ts";
import { CHANGE_PREFIX, IDENTITY_KEY, matchesKey, SOURCE_PART, SOURCE_PREFIX } from "../message/origin.ts";
import { mention } from "./label.ts";
import type { ResolvedEndpoint, ResolvedMiddleware } from "./resolve.ts";

/** What is known about the messages of one source at one point of a route. */
interface Flow {
  readonly source: ResolvedEndpoint;
  readonly capabilities: InputCapabilities;
  /** Patterns of the metadata keys that may be present. */
  readonly keys: readonly string[];
  /** For each part that has been set: why it differs on a replay, or `undefined` if it does not. */
  readonly parts: ReadonlyMap<MessagePart, ReplayHazard | undefined>;
  /** Why the messages have no `SourcePosition`. */
  readonly positionLoss: ReplayHazard | undefined;
}

/** A component that messages pass through. */
export interface Stage {
  /** Such as `the step "edit"`. */
  readonly subject: string;
  readonly effects: MessageEffects | undefined;
  /** The remedy for a part that it generates. */
  readonly remedy?: string;
}

const ANY_KEY = ["*", `${SOURCE_PREFIX}*`];
const METADATA = "metadata:";
const IDENTITY: MessagePart = `${METADATA}${IDENTITY_KEY}`;
const USE_BUSINESS_KEY = 'key the target by a value of the message, such as with the step id: "${payload:order_id}"';
const USE_POSITIONED_INPUT =
  "read from a log with a group_id or a durable consumer, a table with a cursor_id, or a change stream, or else give the target a key";
const UNDECLARED: MessageEffects = {
  writes: { metadata: ["generated"] },
  hazard: {
    reason: "does not declare that it is safe to replay",
    remedy: "declare its `effects`, or register it with deterministic: true",
  },
};

/** Returns the key of a part such as `metadata:tenant`. */
export function metadataKeyOf(part: MessagePart): string | undefined {
  return part.startsWith(METADATA) ? part.slice(METADATA.length) : undefined;
}

/** Describes the messages at one point of a route: which metadata they may have, and which parts a replay repeats. */
export class MessageFlow {
  /** The first reason so far why a replay has an effect regardless of the sink. */
  readonly hazard: ReplayHazard | undefined;
  /** One per source, because a structural input may have several. */
  private readonly flows: readonly Flow[];

  private constructor(flows: readonly Flow[], hazard: ReplayHazard | undefined) {
    this.flows = flows;
    this.hazard = hazard;
  }

  static from(source: ResolvedEndpoint, capabilities: InputCapabilities): MessageFlow {
    const subject = mention(source);
    const parts = new Map<MessagePart, ReplayHazard>();
    const differing = [...(capabilities.volatile ?? [])];
    if (!capabilities.stableIds) differing.push("id");
    if (capabilities.positions !== "replayable") differing.push("position");
    for (const part of differing) parts.set(part, differs(subject, part, USE_BUSINESS_KEY));
    const keys = [...(capabilities.metadataKeys ?? ANY_KEY), ...(capabilities.originKeys ?? [])];
    const positionLoss = capabilities.tracksPositions
      ? undefined
      : { reason: `${subject} has no ordered, replayable positions`, remedy: USE_POSITIONED_INPUT };
    return new MessageFlow([{ source, capabilities, keys, parts, positionLoss }], undefined);
  }

  static merge(all: readonly MessageFlow[]): MessageFlow {
    const flows = all.flatMap((one) => one.flows);
    return new MessageFlow(flows, all.find((one) => one.hazard)?.hazard);
  }

  /** Returns the flow after a stage. */
  through(stage: Stage): MessageFlow {
    const { hazard, selectsBy = [], storesPositions } = stage.effects ?? UNDECLARED;
    let own = hazard && { ...hazard, reason: `${stage.subject} ${hazard.reason}` };
    if (storesPositions && this.hasPositions) own = undefined;
    if (selectsBy.includes("generated"))
      own ??= { reason: `${stage.subject} may select other messages on a replay`, remedy: "avoid the clock and rand" };
    const flows = this.flows.map((flow) => written(flow, stage));
    return new MessageFlow(flows, this.hazard ?? own ?? this.difference(selectsBy));
  }

  /** Returns why one of the parts may have another value on a replay. */
  difference(parts: readonly MessagePart[]): ReplayHazard | undefined {
    return this.flows.map((flow) => differenceOf(flow, parts)).find(Boolean);
  }

  /** Why some messages have no `SourcePosition`. */
  get positionLoss(): ReplayHazard | undefined {
    return this.flows.find((flow) => flow.positionLoss)?.positionLoss;
  }

  /** Whether each message has the same position on a replay. */
  get hasPositions(): boolean {
    return !this.positionLoss && !this.splitDifference;
  }

  /** Why a message may be split into other parts on a replay. */
  get splitDifference(): ReplayHazard | undefined {
    return this.flows.map(({ parts }) => parts.get(`${METADATA}${SOURCE_PART}`)).find(Boolean);
  }

  /** Whether a middleware of this route sets `mqb.id`. A sender may omit it. */
  get hasIdentity(): boolean {
    return this.flows.every(({ parts }) => parts.has(IDENTITY));
  }

  mayHave(key: string): boolean {
    return this.flows.some(({ keys }) => matchesKey(keys, key));
  }

  /** Patterns of the metadata keys that may be present. */
  get keys(): string[] {
    return [...new Set(this.flows.flatMap(({ keys }) => keys))];
  }
}

function differs(subject: string, part: MessagePart, remedy: string): ReplayHazard {
  const [namespace, name] = part.split(/:(.*)/s);
  const names: Readonly<Record<string, string>> = {
    id: "message id",
    payload: name === undefined ? "payload" : `field "${name}"`,
    metadata: name === undefined ? "metadata" : `metadata "${name}"`,
    position: "source position",
  };
  return { reason: `${subject} may produce a different ${names[namespace!]} on a replay`, remedy };
}

function written(flow: Flow, { subject, effects = UNDECLARED, remedy }: Stage): Flow {
  const parts = new Map(flow.parts);
  const keys = [...flow.keys];
  for (const [part, sources] of Object.entries(effects.writes ?? {}) as [MessagePart, readonly MessagePart[]][]) {
    let difference = differenceOf(flow, sources);
    if (sources.includes("generated"))
      difference = differs(subject, part, remedy ?? "do not use that value in the target's key or in an upsert");
    if (part === "payload" || (part === "metadata" && difference))
      for (const member of flow.parts.keys()) if (namespaceOf(member) === part) parts.delete(member);
    // Keys that it does not set keep their values.
    if (part === "metadata") difference ??= flow.parts.get(part);
    parts.set(part, difference);
    const key = metadataKeyOf(part);
    if (key !== undefined) keys.push(key);
    else if (part === "metadata") keys.push(...ANY_KEY);
  }
  return { ...flow, parts, keys, positionLoss: flow.positionLoss ?? positionLossAt(subject, effects) };
}

function positionLossAt(subject: string, effects: MessageEffects): ReplayHazard | undefined {
  if (effects === UNDECLARED)
    return { reason: `${subject} does not declare that it keeps positions`, remedy: UNDECLARED.hazard!.remedy };
  if (!effects.losesPositions) return undefined;
  return { reason: `${subject} creates messages that have no position`, remedy: "remove it, or give the target a key" };
}

/** Returns the whole that includes a field or a metadata key. */
function namespaceOf(part: MessagePart): MessagePart | undefined {
  if (part.startsWith("payload:")) return "payload";
  const key = metadataKeyOf(part);
  if (key === undefined || key === IDENTITY_KEY) return undefined;
  return key.startsWith(CHANGE_PREFIX) || key.startsWith(SOURCE_PREFIX) ? undefined : "metadata";
}

function differenceOf(flow: Flow, parts: readonly MessagePart[]): ReplayHazard | undefined {
  return parts.map((part) => partDifference(flow, part)).find(Boolean);
}

function partDifference({ source, capabilities, parts }: Flow, part: MessagePart): ReplayHazard | undefined {
  for (const [member, difference] of parts) if (difference && namespaceOf(member) === part) return difference;
  if (parts.has(part)) return parts.get(part);
  const key = metadataKeyOf(part);
  if (key?.startsWith(SOURCE_PREFIX)) {
    const repeats = capabilities.positions !== "transient" && matchesKey(capabilities.originKeys ?? [], key);
    return repeats ? undefined : differs(mention(source), part, USE_BUSINESS_KEY);
  }
  const namespace = namespaceOf(part);
  return namespace && parts.get(namespace);
}

/** Called for each component with the messages that reach it. `isSink` marks an output that has no nested outputs. */
export type FlowVisitor = (
  component: ResolvedEndpoint | ResolvedMiddleware,
  flow: MessageFlow,
  isSink: boolean,
) => void;

/**
 * Follows messages from a route's input to its sinks. The endpoints of middlewares are not visited, because they receive
 * other messages.
 * @returns The messages that the input delivers.
 */
export function followMessages(
  { input, output }: { readonly input: ResolvedEndpoint; readonly output: ResolvedEndpoint },
  handler: Stage | undefined,
  visit: FlowVisitor,
): MessageFlow {
  const received = readFrom(input, visit);
  writeTo(output, handler ? received.through(handler) : received, visit);
  return received;
}

function readFrom(input: ResolvedEndpoint, visit: FlowVisitor): MessageFlow {
  const nested = nestedIn(input);
  const transport = (input.middlewares.at(-1)?.below ?? input.input) as InputCapabilities;
  if (nested.length === 0) return throughMiddlewares(input, MessageFlow.from(input, transport), visit);
  const merged = MessageFlow.merge(nested.map((child) => readFrom(child, visit)));
  return throughMiddlewares(input, merged.through(endpointStage(input)), visit);
}

function writeTo(output: ResolvedEndpoint, outer: MessageFlow, visit: FlowVisitor): void {
  const flow = throughMiddlewares(output, outer, visit);
  const nested = nestedIn(output);
  visit(output, flow, nested.length === 0);
  for (const child of nested) writeTo(child, flow.through(endpointStage(output)), visit);
}

/** On both sides, the last entry receives a message first. */
function throughMiddlewares({ middlewares }: ResolvedEndpoint, outer: MessageFlow, visit: FlowVisitor): MessageFlow {
  let flow = outer;
  for (const middleware of middlewares.toReversed()) {
    visit(middleware, flow, false);
    const subject = `the step "${middleware.name}"`;
    flow = flow.through({ subject, effects: middleware.effects });
  }
  return flow;
}

export const HANDLER_REMEDY = `if its result depends only on the message, set deterministic: true; otherwise ${USE_BUSINESS_KEY}`;

function endpointStage(endpoint: ResolvedEndpoint): Stage {
  return { subject: mention(endpoint), effects: endpoint.effects };
}

/** The endpoints that a structural endpoint reads from or writes to. */
export function nestedIn({ definition, side, children, middlewares }: ResolvedEndpoint): ResolvedEndpoint[] {
  if (!definition.structural) return [];
  const ofMiddlewares = new Set(middlewares.flatMap((one) => one.children));
  return children.filter((child) => child.side === side && !ofMiddlewares.has(child));
}

/** Whether a middleware neither splits nor merges messages, and has no state that a repeated message changes. */
export function isOneToOne({ effects }: ResolvedMiddleware): boolean {
  return !!effects && !effects.hazard && !effects.losesPositions && !effects.writes?.[`metadata:${SOURCE_PART}`];
}

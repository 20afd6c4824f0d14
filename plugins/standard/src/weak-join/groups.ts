import { compileFields, isLimitError, isValidJson, jsonErrors, parseJson, writeJson } from "@mqb/json";
import { asBuffer, Message } from "@mqb/sdk";
import type { PendingBatch } from "./commit-tracker.ts";
import type { WeakJoinSettings } from "./config.ts";

/** Estimated memory per message, excluding the payload. */
const OVERHEAD_BYTES = 256;
const NO_KEY = "default";

/** A message that waits for the others of its group. */
interface Member {
  readonly message: Message;
  readonly branch: string;
  /** The message's source batch; undefined if it is already acknowledged. */
  pendingBatch: PendingBatch | undefined;
  readonly index: number;
}

export interface Group {
  readonly members: Member[];
  readonly deadline: number;
  readonly branches: Set<string>;
  /** Number of messages or branches still required. */
  missing: number;
  bytes: number;
}

/** A group and its joined message. */
export interface Joined {
  readonly message: Message;
  readonly group: Group;
}

/** The state of a `weak_join`. */
export interface JoinState {
  readonly groups: Groups;
  /** Joined messages that are not delivered yet. */
  readonly ready: Joined[];
  /** Whether the state survives reconnects, because the source does not redeliver. */
  readonly survivesReconnect: boolean;
}

/** Detaches the members from their source batches, which can no longer be committed. */
export function detachBatches(group: Group): void {
  for (const member of group.members) member.pendingBatch = undefined;
}

/**
 * A joined message has room for one payload per branch. Returns the group with the last of each, preceded by a group of its
 * own for each message that a different payload has replaced.
 */
export function splitReplaced(group: Group): { readonly replaced: Group[]; readonly current: Group } {
  const last = new Map(group.members.map(({ branch, message }) => [branch, asBuffer(message.payload)]));
  const isCurrent = ({ branch, message }: Member): boolean => last.get(branch)?.equals(message.payload) === true;

  const replaced = group.members
    .filter((member) => !isCurrent(member))
    .map((member) => ({ ...group, members: [member] }));
  return { replaced, current: { ...group, members: group.members.filter(isCurrent) } };
}

/** The incomplete groups, oldest first. All have the same timeout, so the oldest expires next. */
export class Groups {
  private readonly settings: WeakJoinSettings;
  private readonly byKey = new Map<string, Group>();
  private readonly required: ReadonlySet<string>;
  /** Messages, and bytes, of all open groups. */
  messages = 0;
  bytes = 0;
  /** Number of messages without the group key. */
  withoutKey = 0;

  constructor(settings: WeakJoinSettings) {
    this.settings = settings;
    this.required = new Set(settings.required);
  }

  get size(): number {
    return this.byKey.size;
  }

  get nextDeadline(): number | undefined {
    for (const { deadline } of this.byKey.values()) return deadline;
    return undefined;
  }

  /** Adds a message. If that completes its group, removes and returns the group. */
  add(message: Message, now: number, pendingBatch: PendingBatch | undefined, index: number): Group | undefined {
    const { group_by, branch_by, timeout_ms } = this.settings;
    const value = message.metadata.get(group_by);
    if (value === undefined) this.withoutKey += 1;
    const key = value ?? NO_KEY;
    let group = this.byKey.get(key);
    if (!group) this.byKey.set(key, (group = this.createGroup(now + timeout_ms)));
    const branch = branch_by == null ? "" : (message.metadata.get(branch_by) ?? NO_KEY);
    group.members.push({ message, branch, pendingBatch, index });
    if (branch_by == null || this.isNew(group, branch)) group.missing -= 1;
    const size = message.payload.length + OVERHEAD_BYTES;
    group.bytes += size;
    this.bytes += size;
    this.messages += 1;
    return group.missing <= 0 ? this.remove(key, group) : undefined;
  }

  detachBatches(): void {
    for (const group of this.byKey.values()) detachBatches(group);
  }

  /** Removes and returns the oldest group if it has timed out. */
  takeExpired(now: number): Group | undefined {
    for (const [key, group] of this.byKey) return group.deadline <= now ? this.remove(key, group) : undefined;
    return undefined;
  }

  private createGroup(deadline: number): Group {
    const { branch_by, expected_count } = this.settings;
    const byName = branch_by != null && this.required.size > 0;
    return {
      members: [],
      deadline,
      branches: new Set(),
      missing: byName ? this.required.size : expected_count,
      bytes: 0,
    };
  }

  /** Whether this is the first message of a branch that counts toward completion. */
  private isNew({ branches }: Group, branch: string): boolean {
    if (branches.has(branch)) return false;
    branches.add(branch);
    return this.required.size === 0 || this.required.has(branch);
  }

  private remove(key: string, group: Group): Group {
    this.byKey.delete(key);
    this.bytes -= group.bytes;
    this.messages -= group.members.length;
    return group;
  }
}

const SPACE = 0x20;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** Builds a group's message: single-line JSON with the first member's metadata and a new id. */
export class Joiner {
  private readonly document = compileFields([]);

  /** An array of the payloads in arrival order. */
  byCount({ members }: Group): Message {
    const values = members.map(({ message }) => this.jsonOf(message.payload));
    return new Message(list("[", values, "]"), members[0]!.message.metadata);
  }

  /** An object keyed by branch in alphabetical order. */
  byBranch({ members }: Group, isComplete: boolean): Message {
    const last = new Map(members.map(({ branch, message }) => [branch, message]));
    const branches = [...last.keys()].sort();
    const fields = branches.map((branch) =>
      Buffer.concat([Buffer.from(`${JSON.stringify(branch)}:`), this.jsonOf(last.get(branch)!.payload)]),
    );
    const metadata = new Map(members[0]!.message.metadata)
      .set("join_branches", branches.join(","))
      .set("join_complete", String(isComplete));
    return new Message(list("{", fields, "}"), metadata);
  }

  /** Returns JSON on a single line. Invalid or too deeply nested JSON is encoded as a string. */
  private jsonOf(payload: Uint8Array): Uint8Array {
    if (this.document.find(payload, 0, payload.length)) {
      const hasLines = payload.includes(LINE_FEED) || payload.includes(CARRIAGE_RETURN);
      const value = hasLines ? toSingleLine(payload) : payload;
      if (value) return value;
    }
    return Buffer.from(JSON.stringify(asBuffer(payload).toString("utf8")));
  }
}

function toSingleLine(json: Uint8Array): Uint8Array | undefined {
  try {
    return writeJson(parseJson(json));
  } catch (error) {
    const isTooLarge = isLimitError(error) && error.code !== jsonErrors.TOO_DEEP.code;
    if (!isTooLarge || !isValidJson(json)) return undefined;
    // Valid JSON has line breaks only between tokens.
    return json.map((byte) => (byte === LINE_FEED || byte === CARRIAGE_RETURN ? SPACE : byte));
  }
}

function list(open: string, items: readonly Uint8Array[], close: string): Buffer {
  const comma = Buffer.from(",");
  const parts = items.flatMap((item, i) => (i === 0 ? [item] : [comma, item]));
  return Buffer.concat([Buffer.from(open), ...parts, Buffer.from(close)]);
}

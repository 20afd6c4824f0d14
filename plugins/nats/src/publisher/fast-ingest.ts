import { randomBytes } from "node:crypto";
import type { Outcome } from "@mqb/core/plugin";
import { type Frame, statusOf } from "../wire/frame.ts";
import { COMMIT, END, Segment } from "./segment.ts";
import type { Sending } from "./sending.ts";

/** For fewer messages the two answers of the stream are no gain. */
const FEWEST = 16;
const MARK = Buffer.from(".$FI");
/** The stream has forgotten the segment, or had no room for another one: other answers say what was stored of it. */
const NO_SEGMENT = new Set([10_208, 10_211]);
/** It does not do this, or not so. */
const NOT_SO = new Set([10_205, 10_206, 10_207]);

/** Who sends, and waits for the answers. */
export interface FastHost {
  /** Undefined = stored; "foreign" = somebody else's word. */
  judge(answer: Frame, sending: Sending, index: number): Outcome | "foreign" | undefined;
  /** Something was heard of it. */
  answered(sending: Sending): void;
  /** Called again for a message that is settled, it does nothing. */
  settle(sending: Sending, index: number, outcome: Outcome | undefined): void;
  /** Nothing more is said about these: they were not stored, as far as is known. */
  again(sending: Sending, indexes: readonly number[]): void;
  /** The end of the segment has to be asked for. */
  close(segment: Segment): void;
}

interface Answer {
  readonly type?: unknown;
  readonly seq?: unknown;
  readonly batch?: unknown;
  readonly count?: unknown;
  readonly error?: { readonly err_code?: unknown } | null;
}

/** No stream holds the subject. */
const NOBODY: Answer = { error: {} };

/**
 * Fast ingest of JetStream (nats-server 2.14 and later, streams with `allow_batched`): the reply subject of a message says to
 * which segment it belongs and where in it it stands, and the stream confirms all of a segment up to some place. After the first
 * message that it does not store it stores no more of the segment: its confirmation then ends before it.
 */
export class FastIngest {
  private readonly inbox: string;
  private readonly host: FastHost;
  /** Others send to the same stream. */
  private readonly own = randomBytes(9).toString("base64url");
  private readonly segments = new Map<string, Segment>();
  private lastNumber = 0;
  private isOff = false;

  constructor(inbox: string, host: FastHost) {
    this.inbox = inbox;
    this.host = host;
  }

  /** Undefined when the rest of it is sent one by one. */
  begin(sending: Sending): Segment | undefined {
    if (this.isOff || sending.isSingle || sending.batch.length - sending.next < FEWEST) return undefined;
    const segment = new Segment(this.inbox, `${this.own}${++this.lastNumber}`, sending);
    this.segments.set(segment.id, segment);
    return segment;
  }

  /** Whether the stream may still leave a part of it unstored, which is then sent again. */
  isUnderWay(sending: Sending): boolean {
    for (const segment of this.segments.values()) if (segment.sending === sending) return true;
    return false;
  }

  /** What is said of it later finds nobody. */
  forget(sending: Sending): void {
    for (const segment of this.segments.values()) if (segment.sending === sending) this.segments.delete(segment.id);
  }

  /** False when it is the answer to a single message. */
  read(answer: Frame): boolean {
    const { bytes, subject, subjectEnd } = answer;
    const end = subjectEnd - MARK.length;
    for (let i = 0; i < MARK.length; i++) if (bytes[end + i] !== MARK[i]) return false;
    const words = bytes.toString("latin1", subject + this.inbox.length + 1, end).split(".");
    const segment = this.segments.get(words[0]!);
    const [number, operation] = [Number(words[3]), Number(words[4])];
    if (segment && words.length === 5 && number >= 1) this.heard(segment, answer, number, operation);
    return true;
  }

  private heard(segment: Segment, answer: Frame, number: number, operation: number): void {
    const { sending } = segment;
    const said = statusOf(answer) === 503 ? NOBODY : parsed(answer.data);
    if (said.type === "ack" || said.type === "gap") {
      segment.isKnown = true;
      this.host.answered(sending);
      if (said.type === "ack") this.stored(segment, said.seq);
    } else if (said.type === "err") {
      segment.isKnown = true;
      this.one(segment, said.seq, answer);
    } else if (said.batch === segment.id) {
      this.host.answered(sending);
      this.stored(segment, said.count);
      this.over(segment);
    } else if (NO_SEGMENT.has(codeOf(said)) || NOT_SO.has(codeOf(said))) {
      if (NOT_SO.has(codeOf(said))) this.isOff = true;
      this.host.answered(sending);
      if (operation === COMMIT || operation === END) this.over(segment);
    } else if (operation === END) {
      if (this.host.judge(answer, sending, 0) !== "foreign") this.over(segment);
    } else {
      const isStored = this.one(segment, number, answer);
      if (operation !== COMMIT || isStored === undefined) return;
      // What came before it is stored, and not confirmed yet.
      if (!isStored && segment.isKnown) this.host.close(segment);
      else this.over(segment);
    }
  }

  /** Up to some place, but for those that were refused. */
  private stored(segment: Segment, place: unknown): void {
    const { sending, indexes } = segment;
    if (!isPlace(place, segment)) return;
    for (; segment.confirmed < place; segment.confirmed++) {
      this.host.settle(sending, indexes[segment.confirmed]!, undefined);
    }
  }

  /** Whether it is stored; undefined when the answer is none. */
  private one(segment: Segment, place: unknown, answer: Frame): boolean | undefined {
    if (!isPlace(place, segment) || place === 0) return undefined;
    const index = segment.indexes[place - 1]!;
    const outcome = this.host.judge(answer, segment.sending, index);
    if (outcome === "foreign") return undefined;
    this.host.answered(segment.sending);
    this.host.settle(segment.sending, index, outcome);
    return outcome === undefined;
  }

  private over(segment: Segment): void {
    const { id, sending, indexes } = segment;
    if (!this.segments.delete(id)) return;
    const left = indexes.filter((index) => !sending.isAnswered(index));
    if (left.length > 0) this.host.again(sending, left);
  }
}

function isPlace(place: unknown, { indexes }: Segment): place is number {
  return Number.isInteger(place) && (place as number) >= 0 && (place as number) <= indexes.length;
}

function codeOf({ error }: Answer): number {
  return Number(error?.err_code);
}

/** Empty for what is no JSON object. */
function parsed(data: Buffer): Answer {
  try {
    return (JSON.parse(data.toString("utf8")) as Answer | null) ?? {};
  } catch {
    return {};
  }
}

import { type Clock, failed, type MessageBatch, type MqbError, type Outcome } from "@mqb/core/plugin";
import type { Connection, Watcher } from "../client/connection.ts";
import { errors } from "../errors.ts";
import { covers } from "../names.ts";
import { digits } from "../wire/digits.ts";
import type { Frame } from "../wire/frame.ts";
import { FrameWriter, type NumberedSubject } from "../wire/frames.ts";
import type { Withheld } from "../wire/headers.ts";
import { AbortWatch } from "./abort-watch.ts";
import { FastIngest } from "./fast-ingest.ts";
import type { Segment } from "./segment.ts";
import { Sending } from "./sending.ts";

/** Messages that wait for their answer at the same time: streams refuse more than 10,000 of them. */
const WINDOW = 4096;
const WINDOW_BYTES = 16 * 1024 * 1024;
const DOT = 46;

export interface ExchangeSettings {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly subject: string;
  readonly deduplicate: boolean;
  readonly withheld: Withheld;
  readonly inbox: string;
  /** The stream confirms many messages at once. */
  readonly fast?: boolean;
  readonly timeoutMs: number;
  /** An answer to a message grants those that were sent with it or behind it their full time again. */
  readonly renews: boolean;
  /** Undefined = accepted; "foreign" = somebody else's word, which settles nothing. */
  judge(answer: Frame, batch: MessageBatch, index: number): Outcome | "foreign" | undefined;
  timedOut(): MqbError;
}

/**
 * Sends messages that are answered one by one, acknowledgements as well as replies: all of them with one inbox, whose last words
 * say to which message an answer belongs. A promise and a timer are made for each batch, nothing for a message. Where the stream
 * can, it confirms many at once instead; those that it does not confirm so are then sent one by one.
 */
export class Exchange implements Watcher {
  private readonly s: ExchangeSettings;
  private readonly frames: FrameWriter;
  private readonly fast: FastIngest | undefined;
  private readonly open = new Map<number, Sending>();
  /** Those that are not sent to the end, in order. */
  private readonly queue: Sending[] = [];
  private readonly aborts = new AbortWatch<Sending>((sending) => this.giveUp(sending, this.givenUp()));
  private readonly stops: (() => void)[] = [];
  private lastNumber = 0;
  private bytes = 0;
  /** Counts answers, so that it can be said which came later. */
  private answers = 0;
  private isBlocked = false;
  private over: MqbError | undefined;
  inFlight = 0;

  constructor(settings: ExchangeSettings) {
    this.s = settings;
    const { connection, subject, deduplicate, withheld, inbox } = settings;
    const write = (commands: Uint8Array): void => connection.write(commands);
    this.frames = new FrameWriter({ subject, deduplicate, limit: connection.maxPayload, write, withheld });
    if (settings.fast) {
      this.fast = new FastIngest(inbox, {
        judge: (answer, { batch }, index) => settings.judge(answer, batch, index),
        answered: (sending) => this.noteAnswer(sending),
        settle: (sending, index, outcome) => this.settle(sending, index, outcome),
        again: (sending, indexes) => this.sendAgain(sending, indexes),
        close: (segment) => this.writeEnd(segment),
      });
    }
    this.stops.push(connection.watch(this));
    const answers = connection.subscribe(
      `${inbox}.>`,
      (answer) => this.answered(answer),
      () => this.end(errors.NOT_PERMITTED({ target: connection.target, what: `subscribe to ${inbox}` })),
    );
    this.stops.push(() => answers.unsubscribe());
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.over) return Promise.reject(this.over);
    if (batch.length === 0) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const number = ++this.lastNumber;
      const sending = new Sending(number, batch, signal, resolve);
      this.open.set(number, sending);
      this.queue.push(sending);
      this.aborts.add(signal, sending);
      if (signal.aborted) this.giveUp(sending, this.givenUp());
      else this.pump();
    });
  }

  lost(error: MqbError): void {
    this.end(error);
  }

  denied(error: MqbError, subject: string): void {
    if (!covers(this.s.subject, subject)) return;
    for (const sending of [...this.open.values()]) this.giveUp(sending, error);
  }

  close(): void {
    this.end(errors.CLOSED({}));
  }

  private end(error: MqbError): void {
    if (this.over) return;
    this.over = error;
    for (const stop of this.stops.splice(0)) stop();
    for (const sending of [...this.open.values()]) this.giveUp(sending, error);
  }

  /** Sends while there is room in the window, the oldest batch first. */
  private pump(): void {
    const { inbox, connection } = this.s;
    if (this.isBlocked) return;
    if (this.queue.length > 0 && connection.unsent >= WINDOW_BYTES) {
      // What was given up is still in the socket: sending it again to a server that does not read would fill the memory.
      this.isBlocked = true;
      connection.onDrained(() => {
        this.isBlocked = false;
        if (!this.over) this.pump();
      });
      return;
    }
    for (let sending = this.queue[0]; sending && this.hasRoom(); sending = this.queue[0]) {
      // Its rest would be stored in front of what is sent again.
      if (this.fast?.isUnderWay(sending)) break;
      if (!sending.stopTimer) this.startTimer(sending);
      const segment = this.fast?.begin(sending);
      if (segment) this.sendSegment(segment);
      else while (sending.hasMore && this.hasRoom()) this.sendOne(sending, `${inbox}.${sending.number}.`);
      if (!sending.hasMore) this.queue.shift();
      if (sending.isOver) this.finish(sending);
    }
    this.frames.flush();
  }

  private sendOne(sending: Sending, replyTo: string): void {
    const index = sending.take();
    this.sent(sending, index, this.frames.add(sending.batch, index, replyTo + index));
  }

  /** All of a segment at once: the server forgets one that goes on later. */
  private sendSegment(segment: Segment): void {
    const { sending } = segment;
    let index = 0;
    const replyTo = (size: number): NumberedSubject => {
      const isLast = !sending.hasMore || this.inFlight + 1 >= WINDOW || this.bytes + size >= WINDOW_BYTES;
      return segment.add(index, isLast);
    };
    while (!segment.isComplete && sending.hasMore) {
      index = sending.take();
      this.sent(sending, index, this.frames.add(sending.batch, index, replyTo));
    }
    // The last one was too large for the server.
    if (!segment.isComplete) this.writeEnd(segment);
  }

  private writeEnd(segment: Segment): void {
    const replyTo = segment.end();
    if (replyTo !== undefined) this.frames.addEmpty(replyTo);
  }

  /** `tooLarge`: bytes of a message that was not written for it. */
  private sent(sending: Sending, index: number, tooLarge: number): void {
    if (tooLarge > 0) {
      const { connection, subject } = this.s;
      const { target, maxPayload: limit } = connection;
      sending.settle(index, failed(errors.TOO_LARGE({ target, subject, bytes: tooLarge, limit })));
      return;
    }
    const size = this.frames.lastSize;
    sending.sizes[index] = size;
    sending.unanswered += 1;
    sending.bytes += size;
    this.inFlight += 1;
    this.bytes += size;
  }

  private hasRoom(): boolean {
    return this.inFlight < WINDOW && this.bytes < WINDOW_BYTES;
  }

  private answered(answer: Frame): void {
    if (!this.fast?.read(answer)) this.singleAnswered(answer);
    if (this.over) return;
    const isWaiting = this.queue.length > 0 && this.inFlight <= WINDOW / 2;
    if (isWaiting || this.frames.hasUnsent) this.pump();
  }

  private singleAnswered(answer: Frame): void {
    const { bytes, subject, subjectEnd } = answer;
    let dot = subjectEnd - 1;
    while (bytes[dot] !== DOT) dot--;
    const index = digits(bytes, dot + 1, subjectEnd);
    const sending = this.open.get(digits(bytes, subject + this.s.inbox.length + 1, dot));
    if (!sending || index < 0 || index >= sending.next || sending.isAnswered(index)) return;
    const outcome = this.s.judge(answer, sending.batch, index);
    if (outcome === "foreign") return;
    this.noteAnswer(sending);
    this.settle(sending, index, outcome);
  }

  private noteAnswer(sending: Sending): void {
    sending.lastAnswer = ++this.answers;
  }

  private settle(sending: Sending, index: number, outcome: Outcome | undefined): void {
    if (sending.isAnswered(index)) return;
    sending.settle(index, outcome);
    this.leave(sending, index);
    if (!sending.isOver) return;
    for (const later of this.open.values()) if (later.number > sending.number) later.lastAnswer = this.answers;
    this.finish(sending);
  }

  private leave(sending: Sending, index: number): void {
    const size = sending.sizes[index]!;
    sending.unanswered -= 1;
    sending.bytes -= size;
    this.inFlight -= 1;
    this.bytes -= size;
  }

  private sendAgain(sending: Sending, indexes: readonly number[]): void {
    for (const index of indexes) this.leave(sending, index);
    sending.isSingle = true;
    sending.again.push(...indexes);
    if (!this.queue.includes(sending)) this.queue.push(sending);
    this.queue.sort((one, other) => one.number - other.number);
    this.pump();
  }

  private startTimer(sending: Sending): void {
    const since = this.answers;
    sending.stopTimer = this.s.clock.timer(this.s.timeoutMs, () => {
      if (this.s.renews && this.isServed(sending, since)) this.startTimer(sending);
      else this.giveUp(sending, this.s.timedOut());
    });
  }

  /**
   * Whether something was answered that was sent with it or before it: then it waits for its turn. Answers to what was sent
   * behind it say the contrary, that its own is lost.
   */
  private isServed({ number }: Sending, since: number): boolean {
    for (const sending of this.open.values()) {
      if (sending.number > number) return false;
      if (sending.lastAnswer > since) return true;
    }
    return false;
  }

  /** What is not answered has failed; a later answer finds nobody. */
  private giveUp(sending: Sending, error: unknown): void {
    const at = this.queue.indexOf(sending);
    if (at >= 0) this.queue.splice(at, 1);
    sending.settleRest(failed(error));
    this.finish(sending);
    if (!this.over) this.pump();
  }

  private finish(sending: Sending): void {
    if (!this.open.delete(sending.number)) return;
    this.fast?.forget(sending);
    this.inFlight -= sending.unanswered;
    this.bytes -= sending.bytes;
    sending.stopTimer?.();
    this.aborts.remove(sending.signal, sending);
    sending.resolve(sending.outcomes);
  }

  private givenUp(): MqbError {
    return errors.GIVEN_UP({ target: this.s.connection.target, subject: this.s.subject });
  }
}

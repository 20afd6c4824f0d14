import { asBuffer, type ClientContext, errors } from "@mqb/sdk";
import { parseTimestamp } from "@mqb/sdk/tables";
import type { StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import type { NatsConfig } from "../config.ts";
import { ALL_SUBJECTS } from "../subjects.ts";

const NO_MESSAGE_FOUND = 10_037;
const REQUEST_TIMEOUT_MS = 5000;
const NANOS_PER_MS = 1_000_000n;

/** A message in the response of `STREAM.MSG.GET`. Headers and data are in base64. */
export interface Stored {
  readonly subject: string;
  readonly seq: number;
  readonly hdrs?: string;
  readonly data?: string;
  /** RFC 3339, in UTC, with up to nine fractional digits. */
  readonly time: string;
}

interface Response {
  readonly error?: { readonly err_code: number; readonly description: string };
  readonly message?: Stored;
}

/** Reads the messages of a stream by sequence, which changes nothing whatever its retention policy is. */
export class StoredMessages {
  private readonly context: ClientContext<NatsConfig, NatsClient>;
  private readonly stream: StreamInfo;

  constructor(context: ClientContext<NatsConfig, NatsClient>, stream: StreamInfo) {
    this.context = context;
    this.stream = stream;
  }

  /** The first message at or after `sequence` that matches `filter`. */
  next(filter: string, sequence: number): Promise<Stored | undefined> {
    return this.get({ seq: sequence, next_by_subj: filter });
  }

  last(filter: string): Promise<Stored | undefined> {
    return this.get({ last_by_subj: filter });
  }

  /** Converts `start_from` to a sequence, as of the stream's state that the constructor received. */
  async startSequence(filter: string, start: number | Date): Promise<number> {
    if (start instanceof Date) return this.firstSince(start);
    return start > 0 ? start : this.startOfLast(filter, -start);
  }

  private async firstSince(time: Date): Promise<number> {
    let [low, high] = [Math.max(1, this.stream.state.first_seq), this.stream.state.last_seq + 1];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const found = await this.next(ALL_SUBJECTS, middle);
      if (found && Number(parseTimestamp(found.time, 9) / NANOS_PER_MS) < time.getTime()) low = found.seq + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * The server reads only forward, so this scans windows of sequences from the end. A window grows while matches are sparse,
   * and is abandoned for a smaller one if it has more than are needed.
   */
  private async startOfLast(filter: string, count: number): Promise<number> {
    const { first_seq: first, last_seq: last, messages, num_subjects: subjects } = this.stream.state;
    if (count >= messages) return Math.max(1, first);
    const matchesAll = filter === ALL_SUBJECTS || (subjects === 1 && (await this.last(filter)) !== undefined);
    if (matchesAll && messages === last - first + 1) return last - count + 1;
    let [start, needed, width] = [last + 1, count, count];
    while (needed > 0 && start > first) {
      const from = Math.max(first, start - width);
      const found = await this.countBetween(filter, from, start, needed + 1);
      if (found > needed) width = Math.max(needed, Math.floor((start - from) / 4));
      else [start, needed, width] = [from, needed - found, 2 * width];
    }
    return start;
  }

  /** Counts up to `limit` matches from the sequence `from` to before `to`. */
  private async countBetween(filter: string, from: number, to: number, limit: number): Promise<number> {
    let count = 0;
    for (let next = from; next < to && count < limit; count++) {
      const found = await this.next(filter, next);
      if (!found || found.seq >= to) break;
      next = found.seq + 1;
    }
    return count;
  }

  private async get(request: object): Promise<Stored | undefined> {
    const { client, target } = this.context;
    const api = `${client.apiPrefix}.STREAM.MSG.GET.${this.stream.config.name}`;
    const { data } = await client.connection.request(api, JSON.stringify(request), { timeout: REQUEST_TIMEOUT_MS });
    const { error, message } = JSON.parse(asBuffer(data).toString()) as Response;
    if (error && error.err_code !== NO_MESSAGE_FOUND) throw errors.UNAVAILABLE({ target, reason: error.description });
    return message;
  }
}

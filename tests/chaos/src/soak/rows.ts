import { constants, openSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { Socket } from "node:net";
import { rowNumber, rowText } from "../verify.ts";

const TICK_MS = 50;
const CHUNK_ROWS = 500;
/** Maximum rows in flight at an unlimited rate. */
const MAX_IN_FLIGHT = 100_000;

/** Appends rows to a file at a given rate. */
export class RowWriter {
  /** Rows that were written. */
  rows = 0;
  private readonly path: string;
  private readonly reader: RowReader;
  private stopped = false;
  private writing: Promise<void> | undefined;

  constructor(path: string, reader: RowReader) {
    this.path = path;
    this.reader = reader;
  }

  /** Sets the rate in rows per second. Infinity matches the output rate. */
  async setRate(rate: number): Promise<void> {
    await this.pause();
    this.stopped = false;
    this.writing = this.write(rate);
  }

  async pause(): Promise<void> {
    this.stopped = true;
    await this.writing;
  }

  private async write(rate: number): Promise<void> {
    let last = performance.now();
    let due = 0;
    while (!this.stopped) {
      const now = performance.now();
      // Limits the burst after a scheduling delay.
      due = Math.min(
        due + ((now - last) / 1000) * rate,
        Math.max(rate, CHUNK_ROWS),
        MAX_IN_FLIGHT + this.reader.rows - this.rows,
      );
      last = now;
      for (; due >= 1; due -= Math.min(due, CHUNK_ROWS)) await this.append(Math.min(Math.floor(due), CHUNK_ROWS));
      await new Promise((resolve) => setTimeout(resolve, TICK_MS));
    }
  }

  private async append(count: number): Promise<void> {
    let text = "";
    for (let i = 0; i < count; i++) text += `${rowText(this.rows + i)}\n`;
    await appendFile(this.path, text);
    this.rows += count;
  }
}

/** Counts the deliveries of each row from a named pipe, which stays open across mqb's reconnects. */
export class RowReader {
  /** Distinct rows. */
  rows = 0;
  duplicates = 0;
  corrupt = 0;
  private seen = new Uint8Array(1 << 20);
  private readonly pipe: Socket;

  constructor(path: string) {
    const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
    this.pipe = new Socket({ fd, readable: true, writable: false });
    let rest = "";
    this.pipe.setEncoding("utf8").on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      for (const line of lines) this.count(line);
    });
  }

  close(): void {
    this.pipe.destroy();
  }

  private count(line: string): void {
    const n = rowNumber(line);
    if (n === undefined) {
      this.corrupt += 1;
      return;
    }
    if (n >= this.seen.length) {
      const grown = new Uint8Array(2 * Math.max(n, this.seen.length));
      grown.set(this.seen);
      this.seen = grown;
    }
    if (this.seen[n] === 1) this.duplicates += 1;
    else this.rows += 1;
    this.seen[n] = 1;
  }
}

import type { CursorReader, Page } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { NO_POSITIONS } from "@mqb/sdk/unstable";
import type { Collection } from "mongodb";
import { modeOf } from "../config.ts";
import { offsetAfter, parsePosition } from "../position.ts";
import { ChangeReader } from "./change-reader.ts";
import type { Context, Opened } from "./context.ts";
import { MessageConverter } from "./message-converter.ts";
import { SnapshotReader } from "./snapshot-reader.ts";

/** Reads each page from the snapshot or from the change stream, as the position requires. */
export class CaptureReader implements CursorReader {
  /** A read of the change stream waits at the server. */
  readonly intervalMs = 1;
  readonly offsetAfter: CursorReader["offsetAfter"];
  private readonly context: Context;
  private readonly mode: ReturnType<typeof modeOf>;
  private readonly opened: Opened;
  private readonly converter: MessageConverter;
  private readonly snapshot: SnapshotReader;
  private readonly changes: ChangeReader;

  constructor(context: Context, collection: Collection, opened: Opened) {
    this.context = context;
    this.mode = modeOf(context.config);
    this.opened = opened;
    this.offsetAfter = opened.partition && offsetAfter;
    this.converter = new MessageConverter(context, collection);
    this.snapshot = new SnapshotReader(context, collection, opened, this.converter);
    this.changes = new ChangeReader(context, collection, opened, this.converter);
  }

  async read(after: string | undefined, max: number): Promise<Page | undefined> {
    const text = after ?? this.opened.start;
    const position = parsePosition(text);
    let page: Page | undefined;
    if (position.invalidated && this.changes.isMirror) page = await this.changes.startOver();
    else page = await (position.snapshot ? this.snapshot.read(position, max) : this.changes.read(text, position, max));
    if (page && page.batch.length > 0 && this.opened.partition) page.batch.positions ??= NO_POSITIONS;
    return page;
  }

  describe(): Promise<TableDescription[]> {
    return this.converter.describe();
  }

  isDrained(): boolean {
    return this.mode === "snapshot" || this.changes.caughtUp;
  }

  isFinished(): boolean {
    return this.mode === "snapshot";
  }

  details(): Record<string, unknown> {
    return { database: this.context.config.database, mode: this.mode };
  }

  close(): Promise<void> {
    return this.changes.close();
  }
}

/**
 * Finds the copies that nothing justifies, from the mirror's log.
 *
 * A table may be copied once. It may be copied again while it is excused: from an event that justifies a copy until the
 * end of the next complete drain.
 */
export class CopyAudit {
  /** The log lines of unjustified copies. */
  readonly needless: string[] = [];
  private readonly pattern: RegExp;
  private readonly copied = new Set<string>();
  private readonly excused = new Set<string>();
  private latest: string | undefined;

  constructor(schema: string) {
    this.pattern = new RegExp(`\\bcopying ${schema}\\.(.+?)(?: again: .*)?$`);
  }

  /** Returns whether the line announces a copy. */
  read(line: string): boolean {
    if (line.includes("the tables are copied")) this.latest = undefined;
    const table = this.pattern.exec(line)?.[1];
    if (table === undefined) return false;
    if (this.copied.has(table) && !this.excused.has(table)) this.needless.push(line);
    this.copied.add(table);
    this.latest = table;
    return true;
  }

  excuse(table: string): void {
    this.excused.add(table);
  }

  /** Tables are copied one at a time, so a signal can interrupt only the latest copy. */
  interrupted(): void {
    if (this.latest !== undefined) this.excuse(this.latest);
  }

  drained(): void {
    this.excused.clear();
    this.latest = undefined;
  }
}

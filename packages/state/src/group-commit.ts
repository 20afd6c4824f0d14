/**
 * Combines concurrent writes. At most one `write` runs, and it takes all items that were added since the previous one
 * began. A failure rejects only the items of that write.
 */
export class GroupCommit<T> {
  private readonly write: (items: readonly T[]) => Promise<void>;
  private readonly queued: { readonly item: T; resolve(): void; reject(error: unknown): void }[] = [];
  private running: Promise<void> | undefined;

  constructor(write: (items: readonly T[]) => Promise<void>) {
    this.write = write;
  }

  /** Settles like the write that includes `item`. */
  add(item: T): Promise<void> {
    return new Promise((resolve, reject) => {
      this.queued.push({ item, resolve, reject });
      this.running ??= this.run();
    });
  }

  /** Resolves when no write is running or queued. Never rejects. */
  async idle(): Promise<void> {
    await this.running;
  }

  private async run(): Promise<void> {
    while (this.queued.length > 0) {
      const group = this.queued.splice(0);
      try {
        await this.write(group.map(({ item }) => item));
        for (const { resolve } of group) resolve();
      } catch (error) {
        for (const { reject } of group) reject(error);
      }
    }
    this.running = undefined;
  }
}

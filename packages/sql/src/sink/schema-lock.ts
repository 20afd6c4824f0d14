import { Mutex } from "@mqb/sdk";

/** Runs a change of the schema while no other batch is being written. */
export type Exclusively = (change: () => Promise<void>) => Promise<void>;

/**
 * A readers-writer lock between the batches of one table and the changes of its schema. Without it, a batch that was encoded for
 * an integer column could arrive after that column has become a double, and the server would round its values.
 *
 * A batch gives up its share while it waits to change the schema, so two such batches cannot block each other. It must therefore
 * check inside the change whether its own encoding is still current.
 */
export class SchemaLock {
  private readonly mutex = new Mutex();
  private writers = 0;
  private onIdle: (() => void) | undefined;

  async write<T>(work: (exclusively: Exclusively) => Promise<T>): Promise<T> {
    await this.mutex.run(async () => void this.writers++);
    try {
      return await work((change) => this.exclusively(change));
    } finally {
      this.leave();
    }
  }

  private exclusively(change: () => Promise<void>): Promise<void> {
    this.leave();
    return this.mutex.run(async () => {
      if (this.writers > 0) await new Promise<void>((resolve) => (this.onIdle = resolve));
      this.writers++;
      await change();
    });
  }

  private leave(): void {
    if (--this.writers === 0) this.onIdle?.();
  }
}

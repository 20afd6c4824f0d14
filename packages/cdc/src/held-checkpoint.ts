import type { ControlContext } from "@mqb/sql/unstable";
import type { ChangeCheckpoint } from "./checkpoint.ts";

/** The checkpoint of a mirror during its switchover. `held` is set from `takeOver` until `remove` or `close`. */
export class HeldCheckpoint {
  private readonly open: () => Promise<ChangeCheckpoint | undefined>;
  private readonly context: ControlContext;
  private held: ChangeCheckpoint | undefined;

  /** @param open Returns `undefined` for a mirror without a `checkpoint_store`. */
  constructor(open: () => Promise<ChangeCheckpoint | undefined>, context: ControlContext) {
    this.open = open;
    this.context = context;
  }

  /** See `MirrorControl.takeOver`. */
  async takeOver(): Promise<void> {
    const previous = this.held;
    this.held = await this.open();
    try {
      await this.held?.takeOver(this.context);
    } finally {
      await previous?.close();
    }
  }

  async remove(): Promise<void> {
    this.held ??= await this.open();
    await this.held?.remove();
    await this.close();
  }

  async close(): Promise<void> {
    await this.held?.close();
    this.held = undefined;
  }
}

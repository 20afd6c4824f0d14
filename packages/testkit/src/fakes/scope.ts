import type { Shared } from "@mqb/core/plugin";

interface Resource {
  holders: number;
  readonly value: Promise<unknown>;
}

/** The state behind `local` and `share`, common to all contexts of one bridge. */
export class FakeScope {
  private readonly locals = new Map<string, unknown>();
  private readonly resources = new Map<string, Resource>();

  local<T>(key: string, create: () => T): T {
    if (!this.locals.has(key)) this.locals.set(key, create());
    return this.locals.get(key) as T;
  }

  async share<T>(key: string, create: () => Promise<T>, dispose: (value: T) => Promise<void>): Promise<Shared<T>> {
    let resource = this.resources.get(key);
    if (!resource) {
      resource = { holders: 0, value: create() };
      this.resources.set(key, resource);
    }
    const held = resource;
    held.holders++;
    const evict = (): void => {
      if (this.resources.get(key) === held) this.resources.delete(key);
    };
    try {
      const value = (await held.value) as T;
      let released: Promise<void> | undefined;
      const release = async (): Promise<void> => {
        if (--held.holders > 0) return;
        evict();
        await dispose(value);
      };
      return { value, release: () => (released ??= release()) };
    } catch (error) {
      evict();
      throw error;
    }
  }

  /** The keys of shared resources that are still in use. Any key left after closing is a leak. */
  get held(): readonly string[] {
    return [...this.resources.keys()];
  }
}

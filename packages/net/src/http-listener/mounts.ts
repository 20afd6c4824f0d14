import type { Mount } from "./protocol.ts";

/** A path and method. It exists while it has a mount, a reservation or a hold. */
export interface Slot {
  mount: Mount | undefined;
  /** Routes that are connecting. Their path gets a 503, because clients would treat a 404 as permanent. */
  reservations: number;
  /** Routes that a reload replaces. Their requests wait. */
  holds: number;
}

/** The slot of a request, the methods allowed for its path, or no match. */
export type MountMatch = Readonly<Slot> | { readonly allow: readonly string[] } | undefined;

export type MountKey = Pick<Mount, "path" | "method">;

const ANY = "*";

/** The mounts of one listener, by path and method; the most specific one wins. */
export class Mounts {
  private readonly paths = new Map<string, Map<string, Slot>>();
  private readonly anyPath = new Map<string, Slot>();

  /** Adds the mount, or returns the active mount that it conflicts with. */
  add(mount: Mount): Mount | undefined {
    const slot = this.slotOf(mount);
    if (slot.mount) return slot.mount;
    slot.mount = mount;
    return undefined;
  }

  remove(mount: Mount): void {
    const slot = this.slotOf(mount);
    if (slot.mount === mount) slot.mount = undefined;
    this.prune(mount);
  }

  /** Adds a reservation or a hold. The returned function removes it, and is idempotent. */
  claim(key: MountKey, kind: "reservations" | "holds"): () => void {
    let slot: Slot | undefined = this.slotOf(key);
    slot[kind] += 1;
    return () => {
      if (slot) slot[kind] -= 1;
      slot = undefined;
      this.prune(key);
    };
  }

  find(method: string, path: string): MountMatch {
    const exact = this.paths.get(path);
    const slot = exact?.get(method) ?? exact?.get(ANY) ?? this.anyPath.get(method) ?? this.anyPath.get(ANY);
    if (slot) return slot;
    if (!exact && this.anyPath.size === 0) return undefined;
    return { allow: [...new Set([...(exact?.keys() ?? []), ...this.anyPath.keys()])].sort() };
  }

  private slotOf({ path, method = ANY }: MountKey): Slot {
    const methods = this.methodsOf(path);
    let slot = methods.get(method);
    if (!slot) methods.set(method, (slot = { mount: undefined, reservations: 0, holds: 0 }));
    return slot;
  }

  private prune(key: MountKey): void {
    const { mount, reservations, holds } = this.slotOf(key);
    if (mount || reservations + holds > 0) return;
    const methods = this.methodsOf(key.path);
    methods.delete(key.method ?? ANY);
    if (key.path !== undefined && methods.size === 0) this.paths.delete(key.path);
  }

  private methodsOf(path: string | undefined): Map<string, Slot> {
    if (path === undefined) return this.anyPath;
    let methods = this.paths.get(path);
    if (!methods) this.paths.set(path, (methods = new Map()));
    return methods;
  }
}

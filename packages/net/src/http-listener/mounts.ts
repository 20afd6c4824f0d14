import type { Mount } from "./protocol.ts";

/** An active mount, a suspended mount, the methods allowed for the path, or no match. */
export type MountMatch =
  | { readonly mount: Mount }
  | { readonly closed: true }
  | { readonly allow: readonly string[] }
  | undefined;

export type MountKey = Pick<Mount, "route" | "path" | "method">;

const ANY = "*";

/** The mounts of one listener, by path and method; the most specific one wins. */
export class Mounts {
  private readonly paths = new Map<string, Map<string, Mount>>();
  private readonly anyPath = new Map<string, Mount>();
  /** Placeholders of connecting routes. Clients would treat a 404 as permanent. */
  private readonly closed = new Set<Mount>();

  get size(): number {
    let size = this.anyPath.size;
    for (const methods of this.paths.values()) size += methods.size;
    return size - this.closed.size;
  }

  /** Adds the mount, or returns the active mount that it conflicts with. */
  add(mount: Mount): Mount | undefined {
    const methods = this.methodsOf(mount.path);
    const method = mount.method ?? ANY;
    const existing = methods.get(method);
    if (existing && !this.closed.delete(existing)) return existing;
    methods.set(method, mount);
    return undefined;
  }

  /** Adds a placeholder unless the path and method are in use. The returned function removes it. */
  reserve(mount: MountKey): () => void {
    return this.methodsOf(mount.path).has(mount.method ?? ANY) ? () => {} : this.remove(mount);
  }

  /** Replaces the mount with a placeholder. The returned function removes the placeholder if it is still present. */
  remove({ route, path, method }: MountKey): () => void {
    const placeholder: Mount = { route, path, method, request: () => {} };
    this.methodsOf(path).set(method ?? ANY, placeholder);
    this.closed.add(placeholder);
    return () => {
      if (!this.closed.delete(placeholder)) return;
      const methods = this.methodsOf(path);
      methods.delete(method ?? ANY);
      if (path !== undefined && methods.size === 0) this.paths.delete(path);
    };
  }

  find(method: string, path: string): MountMatch {
    const exact = this.paths.get(path);
    const mount = exact?.get(method) ?? exact?.get(ANY) ?? this.anyPath.get(method) ?? this.anyPath.get(ANY);
    if (mount) return this.closed.size > 0 && this.closed.has(mount) ? { closed: true } : { mount };
    if (!exact && this.anyPath.size === 0) return undefined;
    return { allow: [...new Set([...(exact?.keys() ?? []), ...this.anyPath.keys()])].sort() };
  }

  private methodsOf(path: string | undefined): Map<string, Mount> {
    if (path === undefined) return this.anyPath;
    let methods = this.paths.get(path);
    if (!methods) this.paths.set(path, (methods = new Map()));
    return methods;
  }
}

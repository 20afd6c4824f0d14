import { randomUUID } from "node:crypto";
import { rename, unlink, writeFile } from "node:fs/promises";

/** Creates or replaces a small file, so that a crash cannot leave it empty or partly written. */
export async function writeAtomically(path: string, text: string, mode: number): Promise<void> {
  // A random name prevents symbolic link attacks and collisions.
  const temporary = `${path}.${randomUUID()}.tmp`;
  try {
    await writeFile(temporary, text, { flag: "wx", mode, flush: true });
    await rename(temporary, path);
  } catch (error) {
    await unlink(temporary).catch(() => {});
    throw error;
  }
}

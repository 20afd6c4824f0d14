import { accessSync, constants } from "node:fs";
import { dirname } from "node:path";
import { statOf, withoutLinks } from "../configuration/protected-paths.ts";
import { hostErrors } from "../errors.ts";

const REASONS: Readonly<Record<string, string>> = {
  EROFS: "is read-only",
  EACCES: "is not writable for this user",
};

/**
 * Checks that a missing file or folder can be created, without creating it. Checkpoints and some targets are first written
 * after a delivery, so without this check a route on a read-only file system would repeat those messages at every start.
 *
 * A path that exists is accepted, because its owner may only read it, as a lookup does with a SQLite database.
 *
 * @throws `MQB_HOST_FOLDER_NOT_WRITABLE`
 */
export function assertCreatable(path: string): void {
  if (statOf(path)) return;

  let folder = dirname(withoutLinks(path));
  while (!statOf(folder) && folder !== dirname(folder)) folder = dirname(folder);

  try {
    accessSync(folder, constants.W_OK);
  } catch (error) {
    // The write itself reports any other problem more precisely.
    const reason = REASONS[(error as NodeJS.ErrnoException).code ?? ""];
    if (reason) throw hostErrors.FOLDER_NOT_WRITABLE({ path, folder, reason });
  }
}

import { isTemplate, sessionKey } from "@mqb/sdk";
import { STATE_FOLDER } from "../bucket.ts";
import type { Storage } from "./storage.ts";

/** After a reconnect, the files may be those of this run. */
const CHECKED = sessionKey<true>("folder checked for an earlier copy");
/** One page of a listing, so that a folder of unrelated objects does not delay the start. */
const MAX_LISTED = 1000;

/** Warns if a copy that reads its source from the start adds to a folder that has data files. */
export async function warnOfEarlierFiles(storage: Storage): Promise<void> {
  const { drain, routeInput: input, session, log, storesDeadLetters } = storage.context;
  const resumes = input?.advances === true && !input.isPipe;
  if (!drain?.endsAtBacklog || resumes || storesDeadLetters || session.has(CHECKED)) return;
  session.set(CHECKED, true);

  // A writer may lack the right to list, and reports every other failure when it writes.
  if (!(await hasDataFiles(storage).catch(() => false))) return;
  log.warn(
    `${storage.target} already has files, and the copy appends to them, so it may store a row twice; to replace them, first delete the whole folder, including ${STATE_FOLDER}`,
  );
}

async function hasDataFiles({ bucket, prefix, root, extension, context }: Storage): Promise<boolean> {
  // A template selects folders below the root, so a file in the root itself is unrelated.
  const isOwn = (key: string): boolean =>
    !isTemplate(prefix) || (key.startsWith(prefix.slice(0, prefix.indexOf("${"))) && key.includes("/", root.length));
  const accepts = (key: string): boolean => isOwn(key) && !/(?:^|\/)[._]/.test(key.slice(root.length));

  let listed = 0;
  for await (const { key } of bucket.list(root, undefined, context.signal, accepts)) {
    if (accepts(key) && key.endsWith(`.${extension}`)) return true;
    if (++listed === MAX_LISTED) break;
  }
  return false;
}

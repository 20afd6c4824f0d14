import { type Folder, folderPerTest } from "./folder.ts";
import { runMain } from "./main.ts";

/** Like `folderPerTest`, but commands run in this process, which is much faster. */
export function inProcessFolder(): Folder {
  const folder = folderPerTest();
  folder.mqb = (args, env = {}) => runMain(args, { cwd: folder.path, env });
  return folder;
}

import { STATE_FOLDER } from "../bucket.ts";

/**
 * Returns the path in an output's state folder at which `mqb copy` keeps the checkpoints of its source.
 * @param folder The path or key of the output. Of a template, the constant folders are used.
 */
export function checkpointPath(folder: string): string {
  const token = folder.indexOf("${");
  const root = token < 0 ? folder.replace(/(?<=[^/])$/, "/") : folder.slice(0, folder.lastIndexOf("/", token) + 1);
  return `${root}${STATE_FOLDER}checkpoints`.replace(/[%?#]/g, encodeURIComponent);
}

/** The URL of the state store at the {@link checkpointPath} of a local folder. */
export function localCheckpointStore(folder: string): string {
  return `file:${checkpointPath(folder)}.state`;
}

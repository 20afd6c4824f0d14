import type { OpenContext } from "@mqb/core/plugin";

/** The modes with which files and directories are created, before the umask applies. */
export interface FileModes {
  readonly file: number;
  readonly directory: number;
}

/** For positions, state and dead letters, which only the owner may read. */
export const PRIVATE_MODES: FileModes = { file: 0o600, directory: 0o700 };
export const DEFAULT_MODES: FileModes = { file: 0o666, directory: 0o777 };

/** The modes for the files of a sink: private for dead letters, otherwise whatever the umask allows. */
export function fileModes({ storesDeadLetters }: Pick<OpenContext, "storesDeadLetters">): FileModes {
  return storesDeadLetters ? PRIVATE_MODES : DEFAULT_MODES;
}

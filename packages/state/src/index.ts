export { stateErrors } from "./errors.ts";
export { locateStateFile } from "./file/location.ts";
export { nearestDirectory } from "./file/probe.ts";
export { syncDirectory } from "./file/replace.ts";
export { fileStore } from "./file/store.ts";
export type { KeyDirectories, StateReport } from "./key-directories.ts";
export { acquireFileLock, type FileLockResult } from "./lock.ts";
export { memoryStore } from "./memory.ts";
export { isLocalStore } from "./state-url.ts";

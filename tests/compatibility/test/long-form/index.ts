import type { Claim } from "../lab.ts";
import { changes } from "./changes.ts";
import { files } from "./files.ts";
import { services } from "./services.ts";
import { values } from "./values.ts";

/** Routes in the long form whose result must be that of mq-bridge, by subject. */
export const longForm: Readonly<Record<string, readonly Claim[]>> = { changes, values, files, services };

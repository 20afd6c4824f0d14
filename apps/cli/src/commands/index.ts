import type { CommandDefinition } from "../command.ts";
import { describe, list, pluginsInfo, pluginsList } from "./catalog.ts";
import { completion } from "./completion.ts";
import { configShow, schema, toCli } from "./config.ts";
import { copy } from "./copy.ts";
import { check, doctor, explain } from "./diagnose.ts";
import { dlqDiscard, dlqList, dlqReplay, dlqShow } from "./dlq.ts";
import { init } from "./init.ts";
import { mcp } from "./mcp.ts";
import { tap, top } from "./monitor.ts";
import { run } from "./run.ts";
import { checkpointReset, checkpointSet, checkpointShow, stateCheck, stateRepair } from "./state.ts";
import { status } from "./status.ts";
import { test } from "./test.ts";
import { verify } from "./verify.ts";

/** In the order of the reference page. */
export const COMMANDS: readonly CommandDefinition[] = [
  run,
  copy,
  init,
  check,
  test,
  doctor,
  explain,
  configShow,
  list,
  describe,
  pluginsList,
  pluginsInfo,
  status,
  top,
  tap,
  dlqList,
  dlqShow,
  dlqReplay,
  dlqDiscard,
  checkpointShow,
  checkpointReset,
  checkpointSet,
  stateCheck,
  stateRepair,
  schema,
  verify,
  toCli,
  mcp,
  completion(() => COMMANDS),
];

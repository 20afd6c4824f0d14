import { it } from "vitest";
import { checkMirror } from "./mirror-property.ts";

const seed = Number(process.env["MQB_TEST_SEED"] ?? Date.now() % 1e9);
const rounds = Number(process.env["MQB_TEST_ROUNDS"] ?? 10);

it.each([
  { source: "postgres" },
  { source: "postgres", replicaIdentity: "FULL" },
  { source: "postgres", replicaIdentity: "USING INDEX t_code_key" },
  { source: "postgres", splitKeyChange: true },
  { source: "postgres18" },
  { source: "mariadb" },
  { source: "mariadb", splitKeyChange: true },
  { source: "mysql8" },
  { source: "mysql9" },
] as const)(`a mirror equals the source after random DML and kills: %j, MQB_TEST_SEED=${seed}`, (run) =>
  checkMirror({ ...run, targets: ["postgres", "mariadb", "mysql9", "sqlite"], seed, rounds }),
);

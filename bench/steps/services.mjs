// What the Avro and lookup cases query when they start. After that, they use their caches.
import { once } from "node:events";
import { createServer } from "node:http";
import { DatabaseSync } from "node:sqlite";
import { events, USERS } from "../events.mjs";

const SUBJECTS = ["large", "small"];
const DECIMALS = new Set(["amount", "price", "lat", "lon"]);

/** Serves the Avro schemas of the events as a schema registry does, with the size as the subject. Returns its URL. */
export async function startRegistry() {
  const versions = SUBJECTS.map((subject, index) => {
    const schema = JSON.stringify(avroType(events(subject).next().value, "order"));
    return { subject, id: index + 1, version: 1, schema };
  });

  const server = createServer(({ url }, response) => {
    const found = versions.find(({ subject, id }) =>
      new RegExp(`^/(subjects/${subject}|schemas/ids/${id})\\b`).test(url),
    );
    response.writeHead(found ? 200 : 404, { "content-type": "application/json" });
    response.end(JSON.stringify(found ?? {}));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

/** Creates a SQLite database whose table `users` has every user of the events. Returns its URL. */
export function createUsers(path) {
  const database = new DatabaseSync(path);
  database.exec(`
    CREATE TABLE users (id INTEGER PRIMARY KEY, tier TEXT, since INTEGER);
    WITH RECURSIVE ids (id) AS (SELECT 0 UNION ALL SELECT id + 1 FROM ids WHERE id + 1 < ${USERS})
    INSERT INTO users SELECT id, iif(id % 10 = 0, 'gold', 'basic'), 2000 + id % 26 FROM ids`);
  database.close();
  return `sqlite://${path}`;
}

function avroType(value, name) {
  if (Array.isArray(value)) return { type: "array", items: avroType(value[0], name) };
  if (typeof value === "number") return DECIMALS.has(name) ? "double" : "long";
  if (typeof value !== "object") return typeof value;

  const fields = Object.entries(value).map(([field, member]) => ({ name: field, type: avroType(member, field) }));
  return { type: "record", name, fields };
}

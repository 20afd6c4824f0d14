// The application: it embeds a question and finds the nearest document.
import pg from "pg";

const { POSTGRES_URL, OPENAI_URL, OPENAI_API_KEY, EMBEDDING_MODEL } = process.env;
const [command, ...questions] = process.argv.slice(2);
const client = new pg.Client(POSTGRES_URL);
await client.connect();

if (command === "create" || command === "remove") await client.query("DROP TABLE IF EXISTS example_documents");
if (command === "create") {
  await client.query(`CREATE EXTENSION IF NOT EXISTS vector;
    CREATE TABLE example_documents (id int PRIMARY KEY, text text NOT NULL, embedding vector NOT NULL)`);
}
for (const question of questions) {
  const response = await fetch(`${OPENAI_URL}/v1/embeddings`, {
    method: "POST",
    headers: { authorization: `Bearer ${OPENAI_API_KEY}`, "content-type": "application/json" },
    body: JSON.stringify({ model: EMBEDDING_MODEL, input: question }),
  });
  const { data } = /** @type {{ data: [{ embedding: number[] }] }} */ (await response.json());
  const nearest = "SELECT text FROM example_documents ORDER BY embedding <=> $1 LIMIT 1";
  const { rows } = await client.query(nearest, [JSON.stringify(data[0].embedding)]);
  console.log(`${question}\n  ${rows[0].text}`);
}
await client.end();

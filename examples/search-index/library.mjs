// The application: it writes to PostgreSQL and searches in Meilisearch.
import pg from "pg";

const { POSTGRES_URL, MEILISEARCH_URL, MEILISEARCH_KEY } = process.env;
const index = `${MEILISEARCH_URL}/indexes/example_books`;
const headers = { authorization: `Bearer ${MEILISEARCH_KEY}` };

/** @param {string} statements */
async function sql(statements) {
  const client = new pg.Client(POSTGRES_URL);
  await client.connect();
  await client.query(statements).finally(() => client.end());
}

async function remove() {
  await sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'example_books'");
  await sql("DROP PUBLICATION IF EXISTS example_books; DROP TABLE IF EXISTS example_books");
  await fetch(index, { method: "DELETE", headers });
}

const [command] = process.argv.slice(2);
if (command === "create" || command === "remove") await remove();
if (command === "create") {
  await sql(`CREATE TABLE example_books (id int PRIMARY KEY, title text NOT NULL);
    CREATE PUBLICATION example_books FOR TABLE example_books;
    INSERT INTO example_books VALUES (1, 'The Sea-Wolf'), (2, 'Moby-Dick'), (3, 'The Old Man and the Sea')`);
}
if (command === "change") {
  await sql(`INSERT INTO example_books VALUES (4, 'Twenty Thousand Leagues Under the Sea');
    UPDATE example_books SET title = 'Moby-Dick, a Tale of the Sea' WHERE id = 2;
    UPDATE example_books SET id = 30 WHERE id = 3;
    DELETE FROM example_books WHERE id = 1`);
}
if (command === "search") {
  const response = await fetch(`${index}/search?q=sea`, { headers });
  const { hits } = /** @type {{ hits: { id: number, title: string }[] }} */ (await response.json());
  console.log(`${hits.length} results for "sea":`);
  for (const { id, title } of hits.sort((a, b) => a.id - b.id)) console.log(`  ${id} ${title}`);
}

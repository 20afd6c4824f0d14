# Copies a table into a Meilisearch index, and then applies its inserts, updates and deletes.
routes:
  books:
    # Creating the slot waits for the open transactions of the server.
    startup_timeout_ms: 60000
    input:
      postgres_cdc:
        url: "${POSTGRES_URL}"
        publication: example_books
        slot_name: example_books
        consume: capture_all
        checkpoint_store: out/position.json
    output:
      meilisearch: { url: "${MEILISEARCH_URL}", api_key: "${MEILISEARCH_KEY}", index: example_books, primary_key: id }

# Adds an embedding to each document, with one request per batch, and upserts it into a pgvector table.
routes:
  documents:
    input:
      file: { path: documents.jsonl, format: raw }
      middlewares:
        - lookup:
            from:
              openai_embeddings:
                url: "${OPENAI_URL}"
                api_key: "${OPENAI_API_KEY}"
                model: "${EMBEDDING_MODEL}"
                input: "${payload:text}"
            into: embedding
    output:
      sqlx: { url: "${POSTGRES_URL}", table: example_documents, columns: auto, key: id }

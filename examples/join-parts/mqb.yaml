# The price and the stock of an article arrive from two systems in any order, and are joined into one message.
# An incomplete article is emitted with the parts that arrived.
routes:
  articles:
    exit_on_empty: true
    input:
      file: { path: parts.jsonl }
      middlewares:
        - weak_join:
            group_by: article
            branch_by: system
            required: [price, stock]
            expected_count: 2
            timeout_ms: 5000
            on_timeout: fire
    output:
      file: { path: out/articles.jsonl, format: raw }

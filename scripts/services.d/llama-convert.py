"""Usage: llama-convert.py MODEL OUTPUT

Downloads a small BERT or SmolLM model from Hugging Face and writes it as GGUF. The converter of llama.cpp needs PyTorch.
"""

import json
import sys
from pathlib import Path

import gguf
import numpy as np
from huggingface_hub import hf_hub_download

MODEL, OUTPUT = sys.argv[1:]


def load_json(name):
    return json.loads(Path(hf_hub_download(MODEL, name)).read_bytes())


def load_tensors():
    with open(hf_hub_download(MODEL, "model.safetensors"), "rb") as file:
        header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
        data = memoryview(file.read())
    for name, info in header.items():
        if info.get("dtype") in ("F32", "BF16") and not name.startswith("pooler."):
            start, end = info["data_offsets"]
            if info["dtype"] == "F32":
                values = np.frombuffer(data[start:end], np.float32)
            else:
                values = (np.frombuffer(data[start:end], np.uint16).astype(np.uint32) << 16).view(np.float32)
            yield name, values.reshape(info["shape"])


config = load_json("config.json")
tokenizer = load_json("tokenizer.json")
is_bert = config["model_type"] == "bert"
architecture = gguf.MODEL_ARCH.BERT if is_bert else gguf.MODEL_ARCH.LLAMA
vocabulary = [token for token, _ in sorted(tokenizer["model"]["vocab"].items(), key=lambda item: item[1])]
control = {token["content"] for token in tokenizer["added_tokens"]}

writer = gguf.GGUFWriter(OUTPUT, gguf.MODEL_ARCH_NAMES[architecture])
writer.add_context_length(config["max_position_embeddings"])
writer.add_embedding_length(config["hidden_size"])
writer.add_feed_forward_length(config["intermediate_size"])
writer.add_block_count(config["num_hidden_layers"])
writer.add_head_count(config["num_attention_heads"])
writer.add_token_types([gguf.TokenType.CONTROL if token in control else gguf.TokenType.NORMAL for token in vocabulary])


def word_piece(token):
    """BERT marks continuations with ##; llama.cpp marks the start of a word instead."""
    if token in control:
        return token
    return token.removeprefix("##") if token.startswith("##") else f"\u2581{token}"


if is_bert:
    writer.add_tokenizer_model("bert")
    writer.add_token_list([word_piece(token) for token in vocabulary])
    writer.add_token_type_count(config["type_vocab_size"])
    writer.add_causal_attention(False)
    writer.add_layer_norm_eps(config["layer_norm_eps"])
    writer.add_pooling_type(gguf.PoolingType.MEAN)
else:
    merges = tokenizer["model"]["merges"]
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("smollm")
    writer.add_token_list(vocabulary)
    writer.add_token_merges([" ".join(merge) if isinstance(merge, list) else merge for merge in merges])
    writer.add_bos_token_id(config["bos_token_id"])
    writer.add_eos_token_id(config["eos_token_id"])
    writer.add_chat_template(load_json("tokenizer_config.json")["chat_template"])
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_rope_freq_base(config["rope_theta"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])

tensor_names = gguf.get_tensor_name_map(architecture, config["num_hidden_layers"])
half_head = config["hidden_size"] // config["num_attention_heads"] // 2
for name, tensor in load_tensors():
    if name.endswith(("q_proj.weight", "k_proj.weight")):
        # The rotary embedding of llama.cpp expects the two halves of each head to be interleaved.
        tensor = tensor.reshape(-1, 2, half_head, tensor.shape[1]).swapaxes(1, 2).reshape(tensor.shape)
    if not is_bert and tensor.ndim == 2:
        tensor = tensor.astype(np.float16)
    writer.add_tensor(tensor_names.get_name(name, try_suffixes=(".weight", ".bias")), tensor)

writer.write_header_to_file()
writer.write_kv_data_to_file()
writer.write_tensors_to_file()
writer.close()

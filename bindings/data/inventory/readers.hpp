#pragma once
// Readers for Ansible's two inventory formats.
#include <set>
#include <string>

#include "bindings/data/inventory/model.hpp"

namespace opshost::data::inventory {

/// Marks a value of a decrypted file: {"__vault_value": VALUE}. A !vault value is {"__ansible_vault": CIPHERTEXT}, as
/// in Ansible's JSON. No host gets either; stdlib/internal/inventory/variables.lua makes secrets of them.
Value decrypted_value(Value value);
/// True if the value contains such a mark.
bool has_encrypted(const Value& value);

/// The templates with the tag !unsafe in all YAML that this process has read. Only for the loop's thread.
std::set<std::string>& unsafe_templates();

/// Both parse the model's own text. They throw Error: data.* for invalid YAML, inventory.* for an invalid inventory.
void read_yaml(Model& model, const std::string& file);
void read_ini(Model& model);

/// Reads a file of group_vars/ or host_vars/ and appends its variables. Problems of the file are stored, and raised
/// when its variables are needed.
void read_variables(Model& model, FileVariables& variables, std::string text, const std::string& file);

}  // namespace opshost::data::inventory

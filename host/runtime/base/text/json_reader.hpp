#pragma once
// RapidJSON's reader with our settings. They change its templates, so every file must include it through this header.
#ifdef __SSE2__
#define RAPIDJSON_SSE2
#endif
#include <rapidjson/reader.h>

#include "bindings/docker/files/file_owner.hpp"

#include <doctest/doctest.h>

using namespace opshost::docker;

TEST_CASE("whom an engine that remaps users takes for root is in the name of its folder") {
  const auto root = root_of_remapped("/var/lib/docker/165536.231072");
  REQUIRE(root);
  CHECK(root->uid == 165536);
  CHECK(root->gid == 231072);
  for (const char* other : {"/var/lib/docker", "/srv/docker/20.10", "/srv/docker/20.10.24", "/x/100000.", "", "/"}) {
    CAPTURE(other);
    CHECK_FALSE(root_of_remapped(other));
  }
}

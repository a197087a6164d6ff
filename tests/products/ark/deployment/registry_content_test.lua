-- What an image registry has on its disk, and the pages of its catalogue.
local content = require "ark.lib.deployment.registry_content"
local t = require "testing"
local test = t.test

test("images on the disk, also with names of several parts", function()
  local tags = "/images/docker/registry/v2/repositories/%s/_manifests/tags/%s/current\n"
  local text = tags:format("mq/broker", "2.0") .. tags:format("mq/broker", "1.0") .. tags:format("butler", "1")
  t.equal(content.tags(text), {
    { name = "butler", tag = "1" }, { name = "mq/broker", tag = "1.0" }, { name = "mq/broker", tag = "2.0" },
  })
end)

test("the next page of a catalogue", function()
  t.equal(content.next_page '</v2/_catalog?last=b&n=2>; rel="next"', "/v2/_catalog?last=b&n=2")
  t.equal(content.next_page(nil), nil)
end)

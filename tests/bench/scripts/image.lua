-- image.lua load|pull FOLDER MEGABYTES: gets the image that image_bench has published, and deletes it again.
local docker = require "docker"
local ops = require "ops"

local operation, folder, megabytes = ops.args[1], ops.args[2], ops.args[3]
local engine = docker.connect("unix://" .. os.getenv("LAB_DOCKER_SOCKET"))
local name = os.getenv("LAB_REGISTRY") .. "/bench:" .. megabytes

assert(not engine:find_image(name), "the engine has the image already")
if operation == "load" then
  engine:load_image(folder .. "/" .. megabytes .. ".tar")
else
  engine:pull(name, { on_progress = function() end })
end
local image = engine:image(name)
assert(image:inspect().Size >= megabytes * 1e6, "the image is too small")
image:delete()

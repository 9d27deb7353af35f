-- Lets requests wait in a lab. The functions are those of HAProxy's Lua API, 2.6.
local socket = os.getenv("ROBOCONF_CONFIG_DIR") .. "/hold.sock"
local no_such_file = 2 -- ENOENT; a socket cannot be opened either, but gives ENXIO

-- Waits while the agent has its socket open.
core.register_action("hold", { "http-req" }, function()
	if select(3, io.open(socket)) == no_such_file then return end
	local agent = core.tcp()
	agent:settimeout(60)
	if agent:connect("unix@" .. socket) then agent:receive(1) end
	agent:close()
end)

-- Waits until a reload replaces this worker, but not beyond its first 45 s.
local deadline = os.time() + 45
core.register_action("await_reload", { "http-req" }, function(txn)
	while txn.sf:stopping() == "0" and os.time() < deadline do core.msleep(10) end
end)

local url = "http://signet.example/v1/jwt/authorize/acme?audience=api://orders&profile=access&scope=orders:read"
local via = "unix@/run/haproxy/signet.sock" -- "listen signet" in haproxy.cfg, which adds TLS
local token = os.getenv("SIGNET_GATEWAY_TOKEN")

core.register_action("signet", { "http-req" }, function(txn)
    local sent = txn.http:req_get_headers()
    -- Nothing of the client's request but its token.
    local ask = { ["x-vault-token"] = { token } }
    if sent["authorization"] then
        ask["authorization"] = {}
        for _, value in pairs(sent["authorization"]) do
            table.insert(ask["authorization"], value)
        end
    end
    local answer = core.httpclient():head({ url = url, dst = via, headers = ask, timeout = 5000 })

    if answer.status == 401 or answer.status == 403 then
        local reply = txn:reply({ status = answer.status })
        for _, challenge in pairs(answer.headers["www-authenticate"] or {}) do
            reply:add_header("www-authenticate", challenge)
        end
        txn:done(reply)
    elseif answer.status ~= 200 then
        return
    end

    -- What a client sends under these names goes, in any spelling that an application may
    -- read as the same. The application goes by these headers, and needs no token.
    for name in pairs(sent) do
        if name:gsub("%W", "-"):find("^x%-signet%-") then
            txn.http:req_del_header(name)
        end
    end
    txn.http:req_del_header("authorization")
    for name, values in pairs(answer.headers) do
        if name:find("^x%-signet%-") then
            for _, value in pairs(values) do
                txn.http:req_add_header(name, value)
            end
        end
    end
    txn:set_var("txn.signet", "good")
end)

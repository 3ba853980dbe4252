-- Calls `struct` or `cmsgpack` (ARGV[1]) with random inputs, from the seed ARGV[2]. Returns ARGV[3] lines with each
-- call's arguments and results.
math.randomseed(ARGV[2])
local random = math.random

local function pick(list)
    return list[random(#list)]
end

local function number()
    local power = pick({1, -1}) * 2 ^ random(0, 65)
    return pick({random(-40, 140), power + random(-1, 1), power * random(), random(99) / 8, pick({1 / 0, -1 / 0, 1e300})})
end

local function text(size)
    local piece = string.char(random(0, 255), random(0, 3), random(0, 255), random(120, 255), random(0, 255))
    return piece:rep(size / 5 + 1):sub(1, size)
end

local function show(value)
    if type(value) == 'table' then
        local entries = {}
        for key, each in pairs(value) do
            entries[#entries + 1] = redis.sha1hex(show(key) .. '=' .. show(each))
        end
        table.sort(entries)
        return '{' .. table.concat(entries, ',') .. '}'
    elseif type(value) == 'string' then
        return #value > 99 and redis.sha1hex(value) or '"' .. value .. '"'
    end
    return type(value) == 'number' and string.format('%.17g', value) or type(value) == 'function' and 'f' or tostring(value)
end

local function show_all(...)
    local values = {...}
    for i = 1, select('#', ...) do
        values[i] = show(values[i])
    end
    return table.concat(values, ' ')
end

local lines = {}

local function record(call, ok, ...)
    lines[#lines + 1] = call .. (ok and ' gives ' .. show_all(...) or ' fails')
    return ok and ...
end

local function call(name, ...)
    return record(name .. ' ' .. show_all(...), pcall(_G[ARGV[1]][name], ...))
end

local function damage(bytes)
    local at = random(#bytes + 1)
    return bytes:sub(1, at - 1) .. text(random(0, 2)) .. bytes:sub(at + random(0, 2))
end

local function value(depth)
    local kind = random(depth < 2 and 8 or 5)
    if kind <= 3 then
        return number()
    elseif kind == 4 then
        return text(random(200) == 1 and random(65535, 65536) or pick({0, 3, 31, 32, 255, 256}))
    elseif kind == 5 then
        return pick({true, false, pick})
    end
    local result = {}
    for i = 1, pick({0, 1, 2, 3, depth == 0 and random(15, 16) or 1}) do
        result[kind < 8 and i or pick({i, i + 1, -i, i + 0.5, text(4)})] = value(depth + 1)
    end
    for _ = 1, random(30) == 1 and random(13, 17) or 0 do
        result = {result}
    end
    return result
end

local rounds = {}

function rounds.cmsgpack()
    local packed = call('pack', unpack({value(0), value(1)}, 1, random(0, 3))) or ''
    call('unpack', packed)
    call('unpack', damage(packed:sub(1, 2000)))
    call('unpack_one', packed, random(-1, 3))
    call('unpack_limit', packed:sub(1, 2000), random(-1, 3), random(0, 2))
end

function rounds.struct()
    local format, values = '', {}
    for i = 1, random(5) do
        local is_text = random(4) == 1
        format = format .. pick({'', '', ' ', '<', '>', 'x', '!', '!' .. pick({1, 2, 3, 4, 16}), random(9) == 1 and '?' or ''})
            .. (is_text and pick({'s', 'c', 'c0', 'c' .. random(4)})
                or pick({'b', 'B', 'h', 'H', 'l', 'L', 'T', 'f', 'd', 'i', 'I', 'i' .. random(0, 8), 'I' .. random(33)}))
        values[i] = is_text and text(random(0, 9)) or random(5) == 1 and tostring(random(0, 4)) or number()
    end
    local packed = call('pack', format, unpack(values)) or text(40)
    call('size', format)
    call('unpack', format, packed)
    call('unpack', format, damage(packed))
    call('unpack', format, text(60), random(0, 9))
end

while #lines < tonumber(ARGV[3]) do
    rounds[ARGV[1]]()
end
return lines

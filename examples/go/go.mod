module kv

go 1.25

//go:build ignore

// A client of store.py for faultline: go build client.go && ./client 127.0.0.1:8001
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strings"
)

func main() {
	operations, results := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var op struct {
			F, Key string
			Value  json.RawMessage
		}
		if operations.Decode(&op) != nil {
			return
		}
		request, _ := http.NewRequest("GET", "http://"+os.Args[1]+"/"+op.Key, nil)
		if op.F == "write" {
			body := strings.NewReader(`{"value": ` + string(op.Value) + `}`)
			request, _ = http.NewRequest("PUT", request.URL.String(), body)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			log.Fatal(err)
		}
		result := map[string]any{"type": "ok", "responded": true}
		json.NewDecoder(response.Body).Decode(&result)
		response.Body.Close()
		if response.StatusCode == 409 {
			result["type"] = "fail"
		}
		results.Encode(result)
	}
}

package service

import "testing"

func TestClientOfAnImage(t *testing.T) {
	for command, want := range map[string]string{"redis-server": "redis-cli", "--port=1": mysqlClient, "node": ""} {
		if got := clientOf([]string{"docker-entrypoint.sh", command}, []string{"MYSQL_MAJOR=8"}); got != want {
			t.Errorf("the client of %s is %q", command, got)
		}
	}
}

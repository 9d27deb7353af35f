package detect

import (
	"testing"
	"testing/fstest"
)

func TestServersOnLocalhost(t *testing.T) {
	local := func(port uint16, user, password, database string) *Local {
		return &Local{Port: port, User: user, Password: password, Database: database}
	}
	for _, c := range []struct {
		service Service
		code    string
		want    *Local
	}{
		{MongoDB, `mongoose.connect('mongodb://localhost/blog')`, local(0, "", "", "blog")},
		{
			PostgreSQL,
			`URI = "postgresql+psycopg2://ann:a%40b@127.0.0.1:5433/shop?x=1"`,
			local(5433, "ann", "a@b", "shop"),
		},
		{PostgreSQL, `sql.Open("postgres://"+user+":"+password+"@localhost:"+port+"/postgres")`, local(0, "", "", "")},
		{
			PostgreSQL,
			`connect("host=localhost port=5432 user=ann dbname=shop sslmode=disable")`,
			local(5432, "ann", "", "shop"),
		},
		{
			PostgreSQL,
			"{\n'NAME': 'shop',\n'USER': 'ann',\n'HOST': 'localhost',\n'PORT': '5432'}",
			local(5432, "ann", "", "shop"),
		},
		{MariaDB, `sql.Open("mysql", "root:top@tcp(localhost:3306)/shop")`, local(3306, "root", "top", "shop")},
		{
			MariaDB,
			"port = 3000\npool({host: 'localhost',\nuser: 'root',\npassword: '',\ndatabase: 'shop'})",
			local(0, "root", "", "shop"),
		},
		{MariaDB, "app.config['MYSQL_HOST'] = 'localhost'\napp.config['MYSQL_DB'] = 'shop'", local(0, "", "", "shop")},
		{MariaDB, `connect(host="localhost", user=name, password=secret, database="shop")`, local(0, "", "", "shop")},
		{MariaDB, `gorm.Open("mysql", "ann:a@b@/shop?parseTime=True")`, local(0, "ann", "a@b", "shop")},
		{
			PostgreSQL,
			`app.config["SQLALCHEMY_DATABASE_URI"] = "postgresql://ann@localhost/shop"`,
			local(0, "ann", "", "shop"),
		},
		{MariaDB, "Host: \"localhost\",\nUsername: \"ann\",\nName: \"shop\",", local(0, "ann", "", "shop")},
		{
			MariaDB,
			"user: 'ann',\npassword: null,\nhost: 'localhost'\n},\ntest: {\npassword: 'other'",
			local(0, "ann", "", ""),
		},
		{
			PostgreSQL,
			"test: 'postgres://localhost/shop_test'\ndevelopment: 'postgres://localhost/shop'",
			local(0, "", "", "shop"),
		},
		{PostgreSQL, "user: process.env.DB_USER,\nhost: 'localhost',\ndatabase: process.env.DB_NAME,", local(0, "", "", "")},
		{MariaDB, "new Sequelize('shop', 'root', 'top', {\nhost: 'localhost',", local(0, "root", "top", "shop")},
		{Redis, `new RedisStore()`, local(0, "", "", "")},
		{Redis, `r = redis.Redis()`, local(0, "", "", "")},

		{PostgreSQL, `app.run(host="127.0.0.1", port=5000)`, nil},
		{PostgreSQL, `fetch("localhost:8000/shop")`, nil},
		{PostgreSQL, `mongoose.connect('mongodb://localhost/blog')`, nil},
		{PostgreSQL, `os.getenv("DSN", "postgres://localhost/shop")`, nil},
		{PostgreSQL, "url = 'postgres://localhost/shop'\nif live: url = os.environ['DATABASE_URL']", nil},
		{MariaDB, "pool({host: process.env.DB_HOST || 'localhost',\nuser: 'root'})", nil},
		{Redis, `r = redis.Redis(host=HOST)`, nil},
	} {
		p := NewProject(fstest.MapFS{"main.py": {Data: []byte(c.code)}}, []string{"main.py"}, Choices{})
		d := &Description{Needs: []Need{{Service: c.service}}}
		p.findLocalServers(d)

		got := d.Needs[0].Local
		if got != nil {
			got.At = Place{}
		}
		if (got == nil) != (c.want == nil) || (got != nil && *got != *c.want) {
			t.Errorf("%s in %s: got %+v, want %+v", c.service, c.code, got, c.want)
		}
	}
}

func TestAddressInTheSettingsForDevelopment(t *testing.T) {
	for _, isEarlierModel := range []bool{false, true} {
		p := projectOf("config/config.development.json", `{"dsn": "root:top@tcp(127.0.0.1:3306)/shop"}`)
		p.EarlierModel = isEarlierModel

		d := &Description{Needs: []Need{{Service: MariaDB}}}
		p.findLocalServers(d)

		if got := d.Needs[0].Local; (got == nil) != isEarlierModel {
			t.Errorf("for an earlier model: %t, got %+v", isEarlierModel, got)
		}
	}
}

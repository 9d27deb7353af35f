"""Starts the services of OpenStack on the loopback addresses of this network namespace, and fills them with two projects.

It runs in the tree of tree.sh. It creates the file /run/ready when everything answers, then waits for ever. Logs are in /var/log/openstack.
"""
import json
import os
import shutil
import signal
import subprocess
import time
import urllib.error
import urllib.request

PASSWORD = "secret-of-the-account"
IDENTITY = "http://127.0.0.1:5000/v3"
COMPUTE, IMAGE = "http://127.0.0.1:8774/v2.1", "http://127.0.0.1:9292"
NETWORK, VOLUME, PLACEMENT = "http://127.0.0.1:9696", "http://127.0.0.1:8776/v3", "http://127.0.0.1:8778"
LOGS = "/var/log/openstack"

ACCOUNT = {
    "auth_url": IDENTITY, "auth_type": "password", "username": "admin", "password": PASSWORD, "project_name": "admin",
    "user_domain_name": "Default", "project_domain_name": "Default", "region_name": "RegionOne",
}
# Nova passes its own token with that of the user; without it, Cinder does not let go of a volume.
CHECKED = dict(ACCOUNT, service_token_roles="admin", service_token_roles_required="true", www_authenticate_uri=IDENTITY)


def database(name):
    return {"connection": f"mysql+pymysql://root@localhost/{name}?unix_socket=/run/mysqld/mysqld.sock"}


def write(path, sections):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as f:
        for title, values in sections.items():
            f.write(f"[{title}]\n" + "".join(f"{k} = {v}\n" for k, v in values.items()))


def configure():
    common = {"transport_url": "rabbit://guest:guest@127.0.0.1:5672/", "host": "openstack", "my_ip": "127.0.0.1"}
    locks = {"lock_path": "/var/lock"}
    write("/etc/keystone/keystone.conf", {"database": database("keystone"), "token": {"provider": "fernet"}, "identity": {"password_hash_rounds": 4}})
    write("/etc/placement/placement.conf", {"placement_database": database("placement"), "keystone_authtoken": CHECKED})
    write("/etc/glance/glance-api.conf", {
        "DEFAULT": {"bind_host": "127.0.0.1", "workers": 0}, "database": database("glance"), "keystone_authtoken": CHECKED,
        "glance_store": {"stores": "file", "default_store": "file", "filesystem_store_datadir": "/var/lib/glance/images"},
        "paste_deploy": {"flavor": "keystone"}, "oslo_concurrency": locks,
    })
    write("/etc/nova/nova.conf", {
        "DEFAULT": dict(
            common, compute_driver="fake.FakeDriver", enabled_apis="osapi_compute", osapi_compute_listen="127.0.0.1", osapi_compute_workers=1,
            vif_plugging_is_fatal="false", vif_plugging_timeout=0, state_path="/var/lib/nova", heal_instance_info_cache_interval=10,
        ),
        "api_database": database("nova_api"), "database": database("nova"), "keystone_authtoken": CHECKED, "oslo_concurrency": locks,
        "conductor": {"workers": 1}, "scheduler": {"workers": 1}, "vnc": {"enabled": "false"}, "placement": ACCOUNT, "neutron": ACCOUNT,
        "cinder": dict(ACCOUNT, endpoint_template=VOLUME + "/%(project_id)s"), "glance": {"endpoint_override": IMAGE},
        "service_user": dict(ACCOUNT, send_service_user_token="true"),
    })
    write("/etc/neutron/neutron.conf", {
        "DEFAULT": dict(
            common, bind_host="127.0.0.1", core_plugin="ml2", service_plugins="router", api_workers=0, rpc_workers=0, send_events_interval=0,
            dhcp_agent_notification="false",
        ),
        "database": database("neutron"), "keystone_authtoken": CHECKED, "nova": ACCOUNT, "placement": ACCOUNT, "oslo_concurrency": locks,
        "ml2": {"type_drivers": "local,flat", "tenant_network_types": "local", "mechanism_drivers": "every_port"}, "ml2_type_flat": {"flat_networks": "*"},
    })
    write("/etc/cinder/cinder.conf", {
        "DEFAULT": dict(
            common, osapi_volume_listen="127.0.0.1", osapi_volume_workers=1, enabled_backends="fake", glance_api_servers=IMAGE, state_path="/var/lib/cinder",
            api_paste_config="/etc/cinder/api-paste.ini", default_volume_type="__DEFAULT__",
        ),
        "fake": {"volume_driver": "cinder.tests.fake_driver.FakeLoggingVolumeDriver", "volume_backend_name": "fake"},
        "database": database("cinder"), "keystone_authtoken": CHECKED, "oslo_concurrency": locks,
    })


DRIVER = '''
from neutron_lib.plugins.ml2 import api


class EveryPort(api.MechanismDriver):
    """Binds every port, because no agent of Neutron runs."""

    def initialize(self):
        pass

    def bind_port(self, context):
        context.set_binding(context.segments_to_bind[0][api.ID], "ovs", {})
'''


def add_driver():
    packages = "/usr/lib/python3/dist-packages/"
    os.makedirs(packages + "every_port-1.dist-info", exist_ok=True)
    for name, text in {
        "every_port.py": DRIVER, "every_port-1.dist-info/METADATA": "Metadata-Version: 2.1\nName: every_port\nVersion: 1\n",
        "every_port-1.dist-info/entry_points.txt": "[neutron.ml2.mechanism_drivers]\nevery_port = every_port:EveryPort\n",
    }.items():
        with open(packages + name, "w", encoding="utf-8") as f:
            f.write(text)


def start(name, *command):
    with open(f"{LOGS}/{name}.log", "w", encoding="utf-8") as log:
        return subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT)


def run(name, *command):
    if start(name, *command).wait() != 0:
        raise SystemExit(f"{' '.join(command)} failed, see {LOGS}/{name}.log")


def python(name, module, *arguments):
    return start(name, "python3", "-c", f"import sys; sys.argv[0] = '{name}'; from {module} import main; sys.exit(main())", *arguments)


def wsgi(name, port, text):
    path = f"/run/{name}.wsgi"
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    # A connection that is kept is reset with a request of the client in it.
    start(name, "uwsgi-core", "--plugin", "python3", "--http-socket", f"127.0.0.1:{port}", "--wsgi-file", path, "--master", "--processes", "2",
          "--lazy-apps", "--add-header", "Connection: close", "--buffer-size", "65535", "--die-on-term")


def until(what, done):
    end = time.monotonic() + 300
    while not done():
        if time.monotonic() > end:
            raise SystemExit(f"{what} did not start, see {LOGS}")
        time.sleep(0.2)


def answers(address):
    try:
        with urllib.request.urlopen(address, timeout=60):
            return True
    except urllib.error.HTTPError as e:
        return e.code < 500
    except OSError:
        return False


def start_databases():
    shutil.rmtree("/var/lib/glance/images", ignore_errors=True)  # of an earlier run: Glance overwrites none
    for folder in ("/run/mysqld", "/var/lib/mysql"):
        shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder)
        shutil.chown(folder, "mysql")
    run("mysql-install", "mysql_install_db", "--user=mysql", "--skip-test-db")
    start("mysql", "mariadbd", "--user=mysql", "--skip-networking", "--skip-grant-tables", "--socket=/run/mysqld/mysqld.sock",
          "--innodb-buffer-pool-size=64M", "--innodb-flush-log-at-trx-commit=0", "--max-connections=500")
    start("rabbitmq", "rabbitmq-server")
    until("MariaDB", lambda: subprocess.call(["mysql", "-e", "select 1"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) == 0)
    names = ("keystone", "glance", "placement", "nova_api", "nova", "nova_cell0", "neutron", "cinder")
    run("mysql-create", "mysql", "-e", "".join(f"create database {name} character set utf8;" for name in names))


def create_tables():
    manage = lambda name, module, *arguments: python(name, module, *arguments)  # noqa: E731
    first = [
        manage("keystone-manage", "keystone.cmd.manage", "db_sync"), manage("placement-manage", "placement.cmd.manage", "db", "sync"),
        manage("glance-manage", "glance.cmd.manage", "db_sync"), manage("cinder-manage", "cinder.cmd.manage", "db", "sync"),
        manage("neutron-db-manage", "neutron.db.migration.cli", "--config-file", "/etc/neutron/neutron.conf", "upgrade", "heads"),
        manage("nova-api-db", "nova.cmd.manage", "api_db", "sync"),
    ]
    if any([p.wait() for p in first]):
        raise SystemExit(f"the tables could not be created, see {LOGS}")
    cell = "/".join(database("nova_cell0")["connection"].split("/"))
    for n, step in enumerate([
        ("cell_v2", "map_cell0", "--database_connection", cell), ("db", "sync"), ("cell_v2", "create_cell", "--name", "one"),
    ]):
        if manage(f"nova-manage-{n}", "nova.cmd.manage", *step).wait() != 0:
            raise SystemExit(f"the cells of Nova could not be created, see {LOGS}")


def start_keystone():
    for step in (
        ("fernet_setup", "--keystone-user", "root", "--keystone-group", "root"), ("credential_setup", "--keystone-user", "root", "--keystone-group", "root"),
        ("bootstrap", "--bootstrap-password", PASSWORD, "--bootstrap-region-id", "RegionOne", "--bootstrap-public-url", IDENTITY,
         "--bootstrap-internal-url", IDENTITY),
    ):
        if python("keystone-" + step[0], "keystone.cmd.manage", *step).wait() != 0:
            raise SystemExit(f"Keystone could not be set up, see {LOGS}")
    wsgi("keystone", 5000, "from keystone.server.wsgi import initialize_public_application\napplication = initialize_public_application()\n")
    wsgi("placement", 8778, "from placement.wsgi import init_application\napplication = init_application()\n")
    until("Keystone", lambda: answers(IDENTITY))


def start_services():
    python("glance-api", "glance.cmd.api")
    for name, module in {
        "nova-api": "nova.cmd.api", "nova-conductor": "nova.cmd.conductor", "nova-scheduler": "nova.cmd.scheduler", "nova-compute": "nova.cmd.compute",
        "cinder-api": "cinder.cmd.api", "cinder-scheduler": "cinder.cmd.scheduler", "cinder-volume": "cinder.cmd.volume",
    }.items():
        python(name, module)
    python("neutron-server", "neutron.cmd.eventlet.server", "--config-file", "/etc/neutron/neutron.conf")
    for name, address in {"Nova": COMPUTE, "Glance": IMAGE, "Neutron": NETWORK, "Cinder": VOLUME, "Placement": PLACEMENT}.items():
        until(name, lambda a=address: answers(a))


class Client:
    """Sends requests with the token of an account."""

    def __init__(self, user, project):
        domain = {"name": "Default"}
        body = {"auth": {
            "identity": {"methods": ["password"], "password": {"user": {"name": user, "password": PASSWORD, "domain": domain}}},
            "scope": {"project": {"name": project, "domain": domain}},
        }}
        self.token = None
        self.token = self.send("POST", IDENTITY + "/auth/tokens", body, whole=True).headers["X-Subject-Token"]

    def send(self, method, address, body=None, whole=False, kind="application/json"):
        data = body if isinstance(body, bytes) else json.dumps(body).encode() if body is not None else None
        headers = {"Content-Type": kind, "X-Auth-Token": self.token or ""}
        try:
            answer = urllib.request.urlopen(urllib.request.Request(address, data, headers, method=method), timeout=120)
        except urllib.error.HTTPError as e:
            raise SystemExit(f"{method} {address}: {e.code} {e.read().decode()}") from e
        if whole:
            return answer
        text = answer.read()
        return json.loads(text) if text else None


def create_endpoints(admin):
    for kind, address in {
        "compute": COMPUTE, "network": NETWORK, "volumev3": VOLUME + "/%(project_id)s", "image": IMAGE, "placement": PLACEMENT,
    }.items():
        service = admin.send("POST", IDENTITY + "/services", {"service": {"type": kind, "name": kind}})["service"]["id"]
        admin.send("POST", IDENTITY + "/endpoints", {"endpoint": {"interface": "public", "service_id": service, "region_id": "RegionOne", "url": address}})


def create_project(admin, name):
    project = admin.send("POST", IDENTITY + "/projects", {"project": {"name": name, "domain_id": "default"}})["project"]["id"]
    user = admin.send("POST", IDENTITY + "/users", {"user": {"name": name, "password": PASSWORD, "domain_id": "default"}})["user"]["id"]
    roles = {r["name"]: r["id"] for r in admin.send("GET", IDENTITY + "/roles")["roles"]}
    me = admin.send("GET", IDENTITY + "/users?name=admin")["users"][0]["id"]
    for who, role in ((user, "member"), (me, "admin")):
        admin.send("PUT", f"{IDENTITY}/projects/{project}/users/{who}/roles/{roles[role]}")
    return project


def fill(admin):
    flavors = {"small": (2, 512, 1), "huge": (500, 512, 1), "medium": (1, 2048, 1), "diskless": (1, 2048, 0)}
    for n, (name, (cores, ram, disk)) in enumerate(flavors.items()):
        admin.send("POST", COMPUTE + "/flavors", {"flavor": {"id": str(n + 1), "name": name, "vcpus": cores, "ram": ram, "disk": disk}})
    for n, image in enumerate([
        {"name": "Debian-12", "visibility": "public"}, {"name": "Debian-12-old", "visibility": "public", "os_hidden": True},
        {"name": "debian-12-fast", "visibility": "community"},
    ]):
        image.update(id=f"22222222-0000-4000-8000-00000000000{n + 1}", container_format="bare", disk_format="raw")  # as in openstacktest
        admin.send("POST", IMAGE + "/v2/images", image)
        admin.send("PUT", f"{IMAGE}/v2/images/{image['id']}/file", b"disk" * 100, kind="application/octet-stream")

    network = NETWORK + "/v2.0/"
    public = {"name": "public", "router:external": True, "provider:network_type": "flat", "provider:physical_network": "outside"}
    public = admin.send("POST", network + "networks", {"network": public})["network"]["id"]
    admin.send("POST", network + "subnets", {"subnet": {"network_id": public, "ip_version": 4, "cidr": "203.0.113.0/24", "enable_dhcp": False}})
    demo = Client("demo", "demo")
    private = demo.send("POST", network + "networks", {"network": {"name": "private"}})["network"]["id"]
    subnet = demo.send("POST", network + "subnets", {"subnet": {"network_id": private, "ip_version": 4, "cidr": "10.0.0.0/16"}})["subnet"]["id"]
    router = demo.send("POST", network + "routers", {"router": {"name": "router", "external_gateway_info": {"network_id": public}}})["router"]["id"]
    demo.send("PUT", f"{network}routers/{router}/add_router_interface", {"subnet_id": subnet})
    demo.send("POST", COMPUTE + "/os-keypairs", {"keypair": {"name": "my-key"}})
    demo.send("POST", COMPUTE + "/os-server-groups", {"server_group": {"name": "together", "policies": ["affinity"]}})


def main():
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.makedirs(LOGS, exist_ok=True)
    if os.path.exists("/run/ready"):
        os.remove("/run/ready")
    configure()
    add_driver()
    start_databases()
    create_tables()
    start_keystone()
    admin = Client("admin", "admin")
    create_endpoints(admin)  # nova-compute ends without them
    create_project(admin, "demo")
    create_project(admin, "empty")  # its deployments create their own networks
    start_services()
    fill(admin)
    until("nova-compute", lambda: python("discover", "nova.cmd.manage", "cell_v2", "discover_hosts").wait() == 0
          and admin.send("GET", COMPUTE + "/os-hypervisors")["hypervisors"])
    with open("/run/ready", "w", encoding="utf-8"):
        pass
    signal.pause()


main()

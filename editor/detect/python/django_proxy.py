import importlib.machinery, os, sys

def adapt(s):
    hosts = filter(None, os.environ.get("PUBLIC_HOSTS", "").split(","))
    s.ALLOWED_HOSTS = [*s.ALLOWED_HOSTS, *hosts, "127.0.0.1", ".localhost", "[::1]"]
    if os.environ.get("FORWARDED_ALLOW_IPS") == "*" and not s.SECURE_PROXY_SSL_HEADER:
        s.SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
    if os.environ.get("PUBLIC_HTTPS") == "false":  # only in a lab
        s.SECURE_SSL_REDIRECT = False
        for cookie in "SESSION_COOKIE_", "CSRF_COOKIE_":  # browsers drop some cookies unless they are secure
            if getattr(s, cookie + "NAME")[:2] != "__" and getattr(s, cookie + "SAMESITE", "") != "None":
                setattr(s, cookie + "SECURE", False)
    if s.MIDDLEWARE is not None and "WhiteNoise" not in str(s.MIDDLEWARE):
        s.MIDDLEWARE = [__name__ + ".static", *s.MIDDLEWARE]
    if s.MIDDLEWARE is not None and PUBLIC_MEDIA and "LoginRequired" not in str(s.MIDDLEWARE):
        s.MIDDLEWARE = [*s.MIDDLEWARE, __name__ + ".media"]

def name_below(url, request):
    is_below = url and url != "/" and request.method in ("GET", "HEAD") and request.path.startswith(url)
    return request.path[len(url):] if is_below and "\0" not in request.path else ""

def send(request, folder, name):
    from django.utils._os import safe_join
    from django.views.static import serve
    if folder and name and os.path.isfile(safe_join(str(folder), name)):
        response = serve(request, name, str(folder))
        response["Cache-Control"], response["X-Content-Type-Options"] = "no-cache", "nosniff"
        return response

def static(proceed):
    from django.conf import settings
    from django.contrib.staticfiles.finders import find
    def middleware(request):
        name = name_below(settings.STATIC_URL, request)
        source = name and find(name)
        response = send(request, *os.path.split(source)) if source else send(request, settings.STATIC_ROOT, name)
        return response or proceed(request)
    return middleware

def media(proceed):
    from django.conf import settings
    from django.urls import is_valid_path
    def middleware(request):
        name = name_below(settings.MEDIA_URL, request)
        route = name and getattr(is_valid_path(request.path_info), "route", "")
        has_own_view = route.lstrip("^").startswith(settings.MEDIA_URL.strip("/"))
        response = None if has_own_view else send(request, settings.MEDIA_ROOT, name)
        if response and any(kind in response.get("Content-Type", "") for kind in ("html", "xml")):
            response["Content-Security-Policy"] = "sandbox"  # an upload runs no script
        return response or proceed(request)
    return middleware

class AfterSettings:
    def find_spec(self, name, path, target=None):
        spec = importlib.machinery.PathFinder.find_spec(name, path) if name == "django.conf" else None
        if spec:
            run = spec.loader.exec_module
            spec.loader.exec_module = lambda module: (run(module), self.extend(module.LazySettings))
        return spec

    def extend(self, lazy):
        setup = lazy._setup
        lazy._setup = lambda settings, name=None: (setup(settings, name), adapt(settings._wrapped))

sys.meta_path.insert(0, AfterSettings())

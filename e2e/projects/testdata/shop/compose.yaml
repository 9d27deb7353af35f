services:
  proxy:
    image: nginx:alpine
    ports: ["127.0.0.1:${PORT}:80"]
    volumes:
      - ./proxy/default.conf:/etc/nginx/conf.d/default.conf:ro
      - ./site:/srv/site
      - assets:/srv/assets:ro
    depends_on: [web]
  web:
    build:
      context: web
      args: {EDITION: lab}
    user: "1000"
    environment:
      DATABASE: store
      PASSWORD: written-in-the-file
      OWNER: ${OWNER}
    volumes: [assets:/assets]
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:8000/cgi-bin/about"]
      interval: 1s
    depends_on:
      db: {condition: service_healthy}
      assets: {condition: service_completed_successfully}
  assets:
    image: busybox
    command: sh -c 'echo "made by $$(id -un)" >/assets/logo.txt && chmod 777 /assets'
    volumes: [assets:/assets]
  db:
    image: redis:7-alpine
    command: [--requirepass, written-in-the-file]
    networks:
      default: {aliases: [store]}
    healthcheck:
      test: redis-cli -a written-in-the-file ping | grep PONG
      interval: 1s
volumes:
  assets:

services:
  orders:
    image: python:3.13-slim
    command: python /orders.py
    volumes: ["./orders.py:/orders.py:ro"]
    ports: ["127.0.0.1:18000:8000"]
    environment: {USERS_URL: "http://users:8000"}
  users:
    image: python:3.13-slim
    command: python /users.py
    volumes: ["./users.py:/users.py:ro"]
    expose: ["8000"]
    environment: {VERSION: one}
    restart: always
    deploy: {replicas: 2}

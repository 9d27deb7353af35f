export default {
  server: {
    proxy: {
      "/api": { target: "http://localhost:5000", rewrite: (path) => path.replace(/^\/api/, "") },
    },
  },
};

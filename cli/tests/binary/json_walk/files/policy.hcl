node {
  policy = "read"
}
